using System.Reflection;
using ActorCluster.Cli;
using ActorCluster.Grains;
using ActorCluster.Sql.Tests.Fixture;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Sql.Tests.Edits;

/// <summary>Deploys generated versions of state classes. Each writes a few grains, most of which no later version changes.</summary>
[Collection(TestServers.Name)]
public class EditHistoryTests(TestServers servers)
{
    const int Versions = 7, GrainsPerVersion = 3, MigratedAt = 4;

    [Fact]
    public async Task The_views_give_the_answers_of_the_grains_after_every_edit()
    {
        var histories = Enumerable.Range(0, Sweep.Seeds(usual: 12, large: 120)).Select(seed => new ClassHistory(seed)).ToList();
        var classes = histories.Select((history, seed) => Enumerable.Range(0, Versions).Select(v => history.Next($"S{seed}V{v}")).ToList()).ToList();
        var assembly = Compile(ClassHistory.Common + string.Concat(classes.SelectMany(versions => versions, (_, version) => version.Source)));
        Assert.Equal(9, histories.SelectMany(history => history.Applied).Distinct().Count());
        var followers = await servers.CreateEachAsync();
        await using var cluster = new Deployments(servers.NewFolder(), hasApplicationNodes: true);
        for (var version = 0; version < Versions; version++)
        {
            await cluster.DeployAsync(kinds => AddKinds(kinds, version));
            var grains = (version + 1) * GrainsPerVersion;
            var written = Enumerable.Range(grains - GrainsPerVersion, GrainsPerVersion).Prepend(0).Distinct();
            await Task.WhenAll(classes.SelectMany((_, seed) => written.Select(n => cluster.Grain($"s{seed}", n).Write(grains + n))));
            if (version == MigratedAt) Assert.Equal(ActorCtl.Done, (await cluster.MigrateAsync("s0")).Code);
            await cluster.BackedUpAsync();

            // A new database has not seen the earlier versions.
            TestDatabase[] databases = version % 3 == 0 ? [.. followers, .. await servers.CreateEachAsync()] : followers;
            foreach (var database in databases) await database.CopyAsync(cluster.Archive);
            foreach (var (seed, versions) in classes.Index())
            {
                var answers = await Task.WhenAll(Enumerable.Range(0, grains).Select(n => cluster.Grain($"s{seed}", n).Read()));
                var expected = string.Join('\n', answers.Select((answer, n) => $"{Deployments.KeyOf(n)}|{answer}"));
                var query = $"SELECT identity, {versions[version].Columns} FROM s{seed} ORDER BY 1";
                foreach (var database in databases)
                {
                    var actual = string.Join('\n', await database.QueryAsync(query));
                    var sources = string.Concat(versions.Take(version + 1).Select(each => each.Source));
                    Assert.True(expected == actual, $"The grains have\n{expected}\nbut {database.To} has\n{actual}\nafter\n{sources}");
                    if (version == 0) await database.QueryAsync($"CREATE VIEW report{seed} AS SELECT * FROM s{seed}");
                }
            }
        }

        foreach (var database in followers) await database.ExpectAsync("SELECT count(*) FROM report0", $"{Versions * GrainsPerVersion}");

        void AddKinds(GrainKinds kinds, int version)
        {
            for (var seed = 0; seed < classes.Count; seed++)
            {
                var grain = typeof(EditedGrain<>).MakeGenericType(assembly.GetType($"S{seed}V{version}", throwOnError: true)!);
                var options = new GrainKindOptions { StateVersion = seed == 0 && version >= MigratedAt ? 1u : 0, Migrate = (_, state) => state };
                kinds.Add($"s{seed}", () => (ReplicatedGrain)Activator.CreateInstance(grain)!, options);
            }
        }
    }

    static Assembly Compile(string source)
    {
        using var image = new MemoryStream();
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release);
        var result = CSharpCompilation.Create("histories", [CSharpSyntaxTree.ParseText(source)], PlatformAssemblies.References, options).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(found => found.Severity == DiagnosticSeverity.Error).Take(5)));
        return Assembly.Load(image.ToArray());
    }
}

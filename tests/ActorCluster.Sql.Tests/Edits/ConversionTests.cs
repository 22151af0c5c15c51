using System.Text.Json.Serialization;
using ActorCluster.Cli;
using ActorCluster.Grains;
using ActorCluster.Sql.Tests.Fixture;

namespace ActorCluster.Sql.Tests.Edits;

[JsonConverter(typeof(JsonStringEnumConverter<Care>))]
public enum Care
{
    None,
    Doctor,
    [JsonStringEnumMemberName("in pharmacy")]
    Pharmacy,
}

public sealed class LoosePatient : IEditedState
{
    public string Sponsor { get; set; } = "";

    public string Care { get; set; } = "";

    public int FollowUp { get; set; }

    public string Email { get; set; } = "";

    public void Write(int seed) =>
        (Sponsor, Care, FollowUp, Email) = (Deployments.KeyOf(seed).ToString().ToUpperInvariant(), "doctor", 2, "Ann@Example.org");

    public string Read() => Email;
}

public sealed class TypedPatient : IEditedState
{
    public Guid Sponsor { get; set; }

    public Care Care { get; set; }

    public Care FollowUp { get; set; }

    public string Email { get; set; } = "";

    public void Write(int seed) => (Sponsor, Care, FollowUp) = (Deployments.KeyOf(seed), Care.Doctor, Care.Pharmacy);

    public string Read() => $"{Sponsor}|{Care}|{FollowUp}";
}

public sealed class NormalizedPatient : IEditedState
{
    public string Email { get; set => field = value.ToUpperInvariant(); } = "";

    public string Language { get; set; } = "en";

    public void Write(int seed) => Email = $"{seed}";

    public string Read() => $"{Email}|{Language}";
}

/// <summary>A later class reads a stored value with another spelling, or through its own code.</summary>
[Collection(TestServers.Name)]
public class ConversionTests(TestServers servers)
{
    [Fact]
    public async Task A_string_or_a_number_that_became_a_Guid_or_an_enum_has_the_spelling_of_the_grain()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync(kinds => kinds.Add<EditedGrain<TypedPatient>>("patient"));
        await cluster.Grain("patient", 1).Write(0);
        await cluster.BackedUpAsync();

        var answer = await cluster.Grain("patient", 0).Read();
        foreach (var database in await servers.CreateEachAsync())
        {
            await database.CopyAsync(cluster.Archive);
            await database.ExpectAsync("SELECT sponsor, care_name, follow_up_name FROM patient", answer, answer);
            await database.ExpectAsync("SELECT DISTINCT care, follow_up FROM patient", "Doctor|in pharmacy");
            await database.ExpectAsync("SELECT count(*) FROM patient JOIN patient AS other ON other.identity = patient.sponsor", "2");
            await database.ExpectAsync("SELECT notes FROM mirror_kinds", "");
        }
    }

    [Fact]
    public async Task The_log_names_the_columns_that_depend_on_code_and_a_migration_stores_their_values()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync(kinds => kinds.Add<EditedGrain<NormalizedPatient>>("patient"));
        await UntilAsync(cluster.BackedUpAsync, point => point.Schemas is [{ State.Members.Count: 2 }]);
        var databases = await servers.CreateEachAsync();
        foreach (var database in databases)
        {
            var log = await database.CopyAsync(cluster.Archive);
            Assert.Contains("the class has code that can give them other values: email, language", log, StringComparison.Ordinal);
        }

        var rewrite = new GrainKindOptions().MigrateFrom<LoosePatient, NormalizedPatient>(0, old => new() { Email = old.Email });
        await cluster.DeployAsync(kinds => kinds.Add<EditedGrain<NormalizedPatient>>("patient", rewrite));
        Assert.Equal(ActorCtl.Done, (await cluster.MigrateAsync("patient")).Code);
        await cluster.BackedUpAsync();
        foreach (var database in databases)
        {
            await database.CopyAsync(cluster.Archive);
            await database.ExpectAsync("SELECT email, language FROM patient", await cluster.Grain("patient", 0).Read());
        }
    }

    async Task<Deployments> StartAsync()
    {
        var cluster = new Deployments(servers.NewFolder(), hasApplicationNodes: false);
        await cluster.DeployAsync(kinds => kinds.Add<EditedGrain<LoosePatient>>("patient"));
        await cluster.Grain("patient", 0).Write(0);
        return cluster;
    }
}

using System.Text;

namespace ActorCluster.Packages.Tests;

/// <summary>A project that only references the package gets a contract file.</summary>
[Collection(InstallationCollection.Name)]
public class ContractFileTests(Installation installed)
{
    const string Account = """
        public class Account { public long Cents { get; set; } }
        [ActorCluster.Grain("account")] public class AccountGrain : ActorCluster.Grains.Grain<Account>;
        """;

    static readonly string Renamed = Account.Replace("Cents", "BalanceCents", StringComparison.Ordinal);

    [Fact]
    public async Task A_rename_fails_the_next_build_until_it_is_accepted()
    {
        var folder = await CreateAsync("Default contracts");
        await AssertBuildsAsync(folder, Account);
        var text = await File.ReadAllTextAsync(ContractOf(folder));
        Assert.Contains("member Cents: long", text, StringComparison.Ordinal);

        // Windows PowerShell saves files in this way.
        await File.WriteAllTextAsync(ContractOf(folder), text.ReplaceLineEndings("\r\n"), Encoding.Unicode);
        foreach (var server in new[] { "-p:CI=false", "-p:CI=true" })
        {
            var (code, output) = await BuildAsync(folder, Renamed, server);
            Assert.Equal(1, code);
            Assert.Matches("""error ACTOR015: .*\[WireName\("Cents"\)\]""", output);
        }

        await AssertBuildsAsync(folder, Renamed, "-p:GrainContracts=off");
        await AssertBuildsAsync(folder, Renamed, "-p:GrainContracts=accept");
        await AssertBuildsAsync(folder, Renamed);

        // No source file changes, so only the missing file can cause a compilation.
        File.Delete(ContractOf(folder));
        await AssertBuildsAsync(folder, Renamed);
        Assert.Contains("member BalanceCents: long", await File.ReadAllTextAsync(ContractOf(folder)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_local_build_of_an_application_with_stored_types_writes_the_file()
    {
        var folder = await CreateAsync("No contracts");
        await AssertBuildsAsync(folder, "public class Plain;");
        await AssertBuildsAsync(folder, Account, "-p:IsTestProject=true");

        var (code, output) = await BuildAsync(folder, Account, "-p:TF_BUILD=True");
        Assert.True(code == 0, output);
        Assert.Contains("warning ACTOR016: The project has no GrainContracts.txt", output, StringComparison.Ordinal);
        Assert.False(File.Exists(ContractOf(folder)));
    }

    [Fact]
    public async Task A_checkout_in_which_the_file_cannot_be_written_still_builds()
    {
        var folder = await CreateAsync("Read-only contracts");

        // Permissions would not stop the root user of a container, but no user can overwrite a folder.
        Directory.CreateDirectory(ContractOf(folder));
        var (code, output) = await BuildAsync(folder, Account, "-p:TreatWarningsAsErrors=true");
        Assert.True(code == 0, output);
        Assert.Matches("warning ACTOR016: .*cannot be written", output);
        Assert.Equal(1, (await BuildAsync(folder, Account, "-p:GrainContracts=update")).Code);
    }

    [Fact]
    public async Task The_template_records_a_new_field_in_a_local_build_and_then_rejects_its_rename()
    {
        await installed.NewAsync("actorcluster", "--name", "web-shop", "--no-update-check");
        var folder = installed.Folder("web-shop/web-shop");
        var source = Path.Combine(folder, "CartGrain.cs");
        var grain = await File.ReadAllTextAsync(source);

        Assert.Contains("warning ACTOR016", await BuildAsync("_visits", "CI=true"), StringComparison.Ordinal);
        Assert.DoesNotContain("ACTOR0", await BuildAsync("_visits", "CI=false"), StringComparison.Ordinal);
        Assert.Contains("error ACTOR015", await BuildAsync("_views", "CI=false"), StringComparison.Ordinal);

        async Task<string> BuildAsync(string field, string property)
        {
            await File.WriteAllTextAsync(source, grain.Replace("= [];", $"= []; int {field}; public int Visit() => ++{field};"));
            var (_, output) = await installed.Sdk.TryAsync(folder, "build", RestoreOnce(folder), $"-p:{property}");
            return output;
        }
    }

    static string ContractOf(string folder) => Path.Combine(folder, "GrainContracts.txt");

    static string RestoreOnce(string folder) => Directory.Exists(Path.Combine(folder, "obj")) ? "--no-restore" : "-restore";

    async Task AssertBuildsAsync(string folder, string source, params string[] options)
    {
        var (code, output) = await BuildAsync(folder, source, options);
        Assert.True(code == 0 && !output.Contains("ACTOR0", StringComparison.Ordinal), output);
    }

    async Task<(int Code, string Output)> BuildAsync(string folder, string source, params string[] options)
    {
        var file = Path.Combine(folder, "Account.cs");
        if (!File.Exists(file) || await File.ReadAllTextAsync(file) != source) await File.WriteAllTextAsync(file, source);

        // CI runs these tests too, but the builds stand for local ones.
        return await installed.Sdk.TryAsync(folder, ["build", RestoreOnce(folder), "-p:CI=false", .. options]);
    }

    async Task<string> CreateAsync(string name)
    {
        var folder = installed.Folder(name);
        await File.WriteAllTextAsync(Path.Combine(folder, "Checked.csproj"), installed.LibraryProject);
        return folder;
    }
}

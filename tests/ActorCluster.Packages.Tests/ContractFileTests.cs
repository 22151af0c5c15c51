using System.Text;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

[Collection(InstallationCollection.Name)]
public class ContractFileTests(Installation installed)
{
    [Fact]
    public async Task One_command_creates_a_contract_file_that_fails_the_build_after_a_rename()
    {
        var folder = installed.Folder("Checked contracts");
        var (source, contract) = (Path.Combine(folder, "ICart.cs"), Path.Combine(folder, "GrainContracts.txt"));
        var project = installed.LibraryProject;
        await File.WriteAllTextAsync(Path.Combine(folder, "Checked.csproj"), project);
        await File.WriteAllTextAsync(source, "public interface ICart : ActorCluster.IGrain { Task<int?> Add(string[] skus); }");

        await Command.RunAsync(folder, "dotnet", "build", "-p:GrainContracts=update", $"-p:ActorClusterVersion={Build.Version}");
        var text = await File.ReadAllTextAsync(contract);
        Assert.Contains("\n\ninterface ICart kind=cart\n  method Add: int?\n    parameter skus: list<string>", text, StringComparison.Ordinal);

        // Windows PowerShell saves files in this way.
        await File.WriteAllTextAsync(contract, text.ReplaceLineEndings("\r\n"), Encoding.Unicode);
        await File.WriteAllTextAsync(source, "public interface ICart : ActorCluster.IGrain { Task<int?> Put(string[] skus); }");
        var (code, output) = await Command.TryAsync(folder, "dotnet", "build", "--no-restore");
        Assert.Equal(1, code);
        Assert.Matches("""error ACTOR015: .*\[WireName\("Add"\)\]""", output);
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
            var (_, output) = await Command.TryAsync(folder, "dotnet", "build", $"-p:{property}");
            return output;
        }
    }
}

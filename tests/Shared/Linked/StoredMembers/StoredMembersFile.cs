using System.Diagnostics;
using System.Reflection;

namespace ActorCluster.Testing;

/// <summary>
/// Compares the <see cref="StoredMembers"/> of a test project's types with its file stored-members.txt, for a Debug and a Release compilation.
/// REWRITE=1 regenerates the file. New types add lines, but a change to the lines of an unchanged type is a change of the stored format.
/// </summary>
static class StoredMembersFile
{
    static readonly Assembly Tests = typeof(StoredMembersFile).Assembly;

    /// <summary>The compilation that StoredMembers.targets adds.</summary>
    static readonly string Other = Path.Combine(AppContext.BaseDirectory, "other-configuration", Path.GetFileName(Tests.Location));

    public static async Task VerifyAsync(params string[] namespaces)
    {
        var path = Tests.GetCustomAttributes<AssemblyMetadataAttribute>().Single(metadata => metadata.Key == "StoredMembersFile").Value!;
        var own = await ListAsync(Tests.Location, namespaces);
        if (Environment.GetEnvironmentVariable("REWRITE") == "1") await File.WriteAllTextAsync(path, own);

        var pinned = await File.ReadAllTextAsync(path);
        AssertSame(pinned, own, "this build");
        AssertSame(pinned, await ListAsync(Other, namespaces), "the other build configuration");
    }

    static void AssertSame(string pinned, string actual, string build)
    {
        if (pinned == actual) return;
        var (before, after) = (TypesIn(pinned), TypesIn(actual));
        Assert.Fail(
            $"The stored members in {build} differ from stored-members.txt. If you have only added or edited types of the tests, run this test "
            + $"with REWRITE=1.\nExpected:\n{string.Join('\n', before.Except(after))}\nActual:\n{string.Join('\n', after.Except(before))}");
    }

    static string[] TypesIn(string list) => list.Replace("\n  ", "; ", StringComparison.Ordinal).Split('\n');

    /// <summary>Uses another process, because the types' constructors run, and because a second copy of a type makes its name ambiguous.</summary>
    static async Task<string> ListAsync(string assembly, string[] namespaces)
    {
        var host = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        string[] arguments = ["exec", "--runtimeconfig", Path.ChangeExtension(Tests.Location, "runtimeconfig.json"), Other, assembly, .. namespaces];
        var start = new ProcessStartInfo(host, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };

        // A project that turns this off would spend most of the time on optimizing code that runs once.
        start.Environment["DOTNET_TieredCompilation"] = "1";
        using var process = Process.Start(start)!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, await errors);
        return (await output).ReplaceLineEndings("\n");
    }
}

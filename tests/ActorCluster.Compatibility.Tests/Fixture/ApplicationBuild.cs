using ActorCluster.Testing.Commands;

namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>Builds the programs that the tests deploy. It calls the compiler directly, because MSBuild would take most of the time.</summary>
static class ApplicationBuild
{
    const string Name = "Application";

    static readonly string Project = Path.Combine(Checkout.Current.Root, "tests", "ActorCluster.Compatibility.Tests");

    /// <summary>Builds a version of the application in a new folder of a directory, and returns the assembly to run.</summary>
    public static Task<string> BuildAsync(this Checkout checkout, int version, string directory) =>
        checkout.BuildAsync($"Application/Version{version}", directory);

    /// <summary>Builds a program in a new folder of a directory, and returns the assembly to run.</summary>
    /// <param name="checkout">Provides the libraries and the source generator.</param>
    /// <param name="program">The folder of this project whose <c>sources.rsp</c> lists the files.</param>
    /// <param name="directory">A directory that the test deletes.</param>
    public static async Task<string> BuildAsync(this Checkout checkout, string program, string directory)
    {
        var folder = Path.Combine(directory, $"{Path.GetFileName(program)}-{(checkout == Checkout.Current ? "current" : "released")}");
        Install(checkout, Directory.CreateDirectory(folder).FullName);
        var libraries = Directory.GetFiles(folder, "*.dll").Where(file => Path.GetFileName(file) != Path.GetFileName(checkout.StandaloneNode));
        var assembly = Path.Combine(folder, $"{Name}.dll");
        await Command.RunAsync(Path.Combine(Project, program), "dotnet",
        [
            Checkout.Metadata("Compiler"), "-shared", "-noconfig", "-nullable", "-optimize", "-debug:embedded", "-skipanalyzers",
            "-warnaserror", "-nowarn:1701,1702", $"-out:{assembly}", $"-analyzer:{checkout.Generator}",
            $"@{Path.Combine(AppContext.BaseDirectory, "frameworks.rsp")}", .. libraries.Select(library => $"-reference:{library}"),
            $"@{Path.Combine(Project, program, "sources.rsp")}", Path.Combine(Project, "Application", "ImplicitUsings.cs"),
        ]);
        return assembly;
    }

    /// <summary>Links the files of the standalone node into a folder, and adds the workflows and the program's runtime settings.</summary>
    static void Install(Checkout checkout, string folder)
    {
        foreach (var path in Directory.GetFileSystemEntries(Path.GetDirectoryName(checkout.StandaloneNode)!).Append(checkout.Workflows))
            File.CreateSymbolicLink(Path.Combine(folder, Path.GetFileName(path)), path);
        File.Copy(Path.ChangeExtension(checkout.StandaloneNode, "runtimeconfig.json"), Path.Combine(folder, $"{Name}.runtimeconfig.json"));
    }
}

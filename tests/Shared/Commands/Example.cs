namespace ActorCluster.Testing.Commands;

/// <summary>A program of examples/, as a user runs it.</summary>
public static class Example
{
    /// <summary>Returns the path of an example built in the same configuration as this assembly.</summary>
    public static string Dll(string name) => Path.Combine(SourceTree.OutputOf($"examples/{name}"), name + ".dll");

    /// <summary>Starts an example. Disposing the result kills it.</summary>
    public static ChildProcess Start(string name, params string[] arguments)
    {
        var example = new ChildProcess(name, ["dotnet", Dll(name), .. arguments]);
        example.Start();
        return example;
    }

    /// <summary>Runs an example, asserts that it exits with code 0, and returns its output.</summary>
    public static async Task<string> RunAsync(string name, string[] arguments, TimeSpan patience)
    {
        using var example = Start(name, arguments);
        var code = await example.EndAsync(patience);
        Assert.True(code == 0, $"exit code {code}\n{example.Output}");
        return example.Output;
    }
}

using ActorCluster.Testing.Commands;

namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>One run of the application, as a node or as a client, with an HTTP endpoint on loopback.</summary>
sealed class ApplicationProcess : ChildProcess
{
    /// <remarks>The node's settings go into the environment, where an application and the standalone node both read them.</remarks>
    public ApplicationProcess(string name, string assembly, string httpAddress, IEnumerable<string> arguments, params (string, string)[] settings)
        : base(name, ["dotnet", assembly, .. arguments])
    {
        (WorkingDirectory, Timeout) = (Path.GetDirectoryName(assembly), ApplicationCluster.Timeout);
        Http = new HttpClient { BaseAddress = new Uri($"http://{httpAddress}"), Timeout = Timeout };
        (Variables["Logging__LogLevel__Default"], Variables["Logging__Console__FormatterName"]) = ("Warning", "systemd");
        foreach (var (setting, value) in settings) Variables[$"ActorCluster__{setting}"] = value;
        Start();
    }

    public HttpClient Http { get; }

    /// <summary>Waits until a path returns a success status.</summary>
    public Task WaitUntilServingAsync(string path) => ServesAsync(Http, path);

    /// <summary>Sends SIGTERM, as a deployment does, and waits for a clean exit.</summary>
    public async Task StopCleanlyAsync()
    {
        var code = await StopAsync();
        Assert.True(code == 0, $"{Name} exited with {code}:\n{Log()}");
    }

    public override void Dispose()
    {
        // The application has no child processes, and the search for them would read every process of the machine.
        Kill();
        base.Dispose();
        Http.Dispose();
    }
}

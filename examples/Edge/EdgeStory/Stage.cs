using System.Diagnostics;

namespace EdgeStory;

/// <summary>Runs a three-node control plane and the scenarios that use it.</summary>
sealed class Stage : IDisposable
{
    const int Count = 3;
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Stops each program from logging every request.</summary>
    const string Quiet = "--Logging:LogLevel:Microsoft.AspNetCore=Warning";

    /// <summary>Disables configuration reloading. Otherwise each program would be notified of every write under the shared data folder.</summary>
    const string Unwatched = "--hostBuilder:reloadConfigOnChange=false";

    readonly Stopwatch _clock = Stopwatch.StartNew();
    readonly List<ServerProcess> _others = [];
    readonly string _directory;

    Stage(string directory)
    {
        _directory = directory;
        var ports = Places.FreePorts(2 * Count);
        var seeds = string.Join(',', ports[..Count].Select(port => $"127.0.0.1:{port}"));
        Api = new Api([.. ports[Count..].Select(port => new Uri($"http://127.0.0.1:{port}"))]);
        var program = Places.Program("EdgeControlPlane");
        ControlPlane = [.. Enumerable.Range(0, Count).Select(i => new ServerProcess(program, $"n{i + 1}", directory,
        [
            $"--contentRoot={Path.GetDirectoryName(program)}", "--Logging:LogLevel:Default=Information", // use its own appsettings.json, but log more
            $"--Urls={Api.Nodes[i]}", $"--ActorCluster:Name=n{i + 1}", $"--ActorCluster:Listen=127.0.0.1:{ports[i]}",
            $"--ActorCluster:Seeds={seeds}", $"--ActorCluster:Expect={Count}",
            $"--ActorCluster:DataDirectory={Path.Combine(directory, $"n{i + 1}")}", Quiet, Unwatched,
        ]))];
    }

    public Api Api { get; }

    public IReadOnlyList<ServerProcess> ControlPlane { get; }

    /// <summary>Runs a scenario on a new control plane and cleans up.</summary>
    /// <returns>0 if all checks passed.</returns>
    public static async Task<int> RunAsync(Func<Stage, Task> play, bool keep, CancellationToken ct)
    {
        var directory = Directory.CreateTempSubdirectory("actorcluster-edge-");
        var succeeded = false;
        using var stage = new Stage(directory.FullName);
        try
        {
            await stage.OpenAsync(ct);
            await play(stage);
            succeeded = true;
            stage.Say($"All checks passed. Fleet page: {stage.Api.Nodes[0]}");
            if (!keep) return 0;
            stage.Say($"Press Ctrl+C to stop");
            await Task.Delay(Timeout.Infinite, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return 0;
        }
        catch (StoryException e)
        {
            stage.Say($"FAILED: {e.Message}");
            stage.Say($"The logs are in {directory.FullName}");
            return 1;
        }
        finally
        {
            await Task.WhenAll(stage._others.Concat(stage.ControlPlane).Select(p => p.StopAsync()));
            if (succeeded) directory.Delete(recursive: true);
        }
    }

    public void Say(FormattableString text) =>
        Console.WriteLine(FormattableString.Invariant($"{_clock.Elapsed.TotalSeconds,6:0.0} s  {FormattableString.Invariant(text)}"));

    public void Dispose() => Api.Dispose();

    /// <summary>Starts an agent. Successive agents contact different control plane nodes first.</summary>
    /// <returns>The URL on which the agent serves functions.</returns>
    public Uri StartAgent(string name, string region)
    {
        var first = _others.Count % Count;
        var ports = Places.FreePorts(2);
        var address = new Uri($"http://127.0.0.1:{ports[0]}");
        var agent = new ServerProcess(Places.Program("EdgeAgent"), name, _directory,
        [
            $"--Agent:ControlPlane={string.Join(',', Api.Nodes.Skip(first).Concat(Api.Nodes.Take(first)))}",
            $"--Agent:Name={name}",
            $"--Agent:Region={region}",
            $"--Agent:Listen={address}", $"--Agent:Operators=http://127.0.0.1:{ports[1]}",
            $"--Agent:DataDirectory={Path.Combine(_directory, name)}", "--Agent:Heartbeat=00:00:00.500", Quiet, Unwatched,
        ]);
        _others.Add(agent);
        agent.Start();
        return address;
    }

    /// <summary>Polls until the result satisfies the condition.</summary>
    /// <exception cref="StoryException">The wait timed out.</exception>
    public async Task<T> UntilAsync<T>(string what, Func<Task<T>> ask, Func<T, bool> isRight, CancellationToken ct)
    {
        for (var began = _clock.Elapsed; ; await Task.Delay(100, ct))
        {
            var answer = await ask();
            if (isRight(answer)) return answer;
            foreach (var process in _others) process.MustRun();
            if (_clock.Elapsed - began > Patience) throw new StoryException($"timed out after {Patience.TotalSeconds} s waiting until {what}");
        }
    }

    async Task OpenAsync(CancellationToken ct)
    {
        Say($"Starting three control-plane nodes as separate processes");
        foreach (var node in ControlPlane) node.Start();
        await UntilUpAsync(ct);
        Say($"The cluster has formed");
    }

    /// <summary>Waits until every control plane node responds.</summary>
    public Task UntilUpAsync(CancellationToken ct) => Task.WhenAll(Api.Nodes.Select(async node =>
    {
        using var one = new Api([node]);
        await one.GetAsync<Page<NodeInfo>>("nodes", ct);
    }));
}

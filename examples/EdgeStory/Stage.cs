using System.Diagnostics;

namespace EdgeStory;

/// <summary>Three nodes of the control plane, and what plays on them.</summary>
sealed class Stage : IDisposable
{
    const int Count = 3;
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Of each program: otherwise each request is a line.</summary>
    const string Quiet = "--Logging:LogLevel:Microsoft.AspNetCore=Warning";

    /// <summary>To find new settings, each would hear of every write below the folder in which all have their data.</summary>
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
            $"--contentRoot={Path.GetDirectoryName(program)}", "--Logging:LogLevel:Default=Information", // its own appsettings.json, and more in its log
            $"--Urls={Api.Nodes[i]}", $"--ActorCluster:Name=n{i + 1}", $"--ActorCluster:Listen=127.0.0.1:{ports[i]}",
            $"--ActorCluster:Seeds={seeds}", $"--ActorCluster:Expect={Count}",
            $"--ActorCluster:DataDirectory={Path.Combine(directory, $"n{i + 1}")}", Quiet, Unwatched,
        ]))];
    }

    public Api Api { get; }

    public IReadOnlyList<ServerProcess> ControlPlane { get; }

    /// <summary>Plays something on a stage of its own, and clears up.</summary>
    /// <returns>0: all was as it should be.</returns>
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
            stage.Say($"All is as it should be. The fleet's page: {stage.Api.Nodes[0]}");
            if (!keep) return 0;
            stage.Say($"Ctrl+C ends it");
            await Task.Delay(Timeout.Infinite, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return 0;
        }
        catch (StoryException e)
        {
            stage.Say($"NOT as it should be: {e.Message}");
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

    /// <summary>Starts an agent. Each asks another node of the control plane first.</summary>
    /// <returns>Where its functions answer.</returns>
    public Uri StartAgent(string name, string region)
    {
        var first = _others.Count % Count;
        var ports = Places.FreePorts(2);
        var address = new Uri($"http://127.0.0.1:{ports[0]}");
        var agent = new ServerProcess(Places.Program("EdgeAgent"), name, _directory,
        [
            $"--Agent:ControlPlane={string.Join(',', Api.Nodes.Skip(first).Concat(Api.Nodes.Take(first)))}", $"--Agent:Name={name}", $"--Agent:Region={region}",
            $"--Agent:Listen={address}", $"--Agent:Operators=http://127.0.0.1:{ports[1]}",
            $"--Agent:DataDirectory={Path.Combine(_directory, name)}", "--Agent:Heartbeat=00:00:00.500", Quiet, Unwatched,
        ]);
        _others.Add(agent);
        agent.Start();
        return address;
    }

    /// <summary>Asks again and again, until the answer is as it should be.</summary>
    /// <exception cref="StoryException">It never is.</exception>
    public async Task<T> UntilAsync<T>(string what, Func<Task<T>> ask, Func<T, bool> isRight, CancellationToken ct)
    {
        for (var began = _clock.Elapsed; ; await Task.Delay(100, ct))
        {
            var answer = await ask();
            if (isRight(answer)) return answer;
            foreach (var process in _others) process.MustRun();
            if (_clock.Elapsed - began > Patience) throw new StoryException($"after {Patience.TotalSeconds} s it is still not so that {what}");
        }
    }

    async Task OpenAsync(CancellationToken ct)
    {
        Say($"Three nodes of the control plane start, as processes of their own");
        foreach (var node in ControlPlane) node.Start();
        await UntilUpAsync(ct);
        Say($"They are one cluster");
    }

    /// <summary>Waits until each node of the control plane answers.</summary>
    public Task UntilUpAsync(CancellationToken ct) => Task.WhenAll(Api.Nodes.Select(async node =>
    {
        using var one = new Api([node]);
        await one.GetAsync<Page<NodeInfo>>("nodes", ct);
    }));
}

using System.Net.Http.Json;
using ActorCluster.Client;
using ActorCluster.Compatibility.Tests.Fixture;
using ActorCluster.Testing.Commands;
using ActorCluster.Testing.Odometers;
using OdometerApplication;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests;

/// <summary>Checks that reads stay linearizable when a leader is replaced at each stage of an upgrade from the last release.</summary>
[Collection(nameof(ApplicationCluster))]
public sealed class MixedClusterReadTests(ITestOutputHelper output) : IAsyncLifetime
{
    const string LongRun = "NETWORK_ROUNDS";

    static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>An attempt ends early, so that a client soon finds the successor of a leader that does not respond.</summary>
    static readonly ActorClusterClientOptions ClientOptions = new() { RequestTimeout = WaitTimeout, AttemptTimeout = TimeSpan.FromMilliseconds(500) };

    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-mixed-").FullName;
    readonly HttpClient _http = new() { Timeout = ApplicationCluster.Timeout };
    readonly OdometerLoad _load = new();

    /// <summary>The writer cannot reach a replaced leader, because a write that waits there would hold back the reads of its odometer.</summary>
    readonly RelayedLinks _writerLinks = new();

    /// <summary>The names of the groups that hold odometers.</summary>
    readonly HashSet<string> _groups = [];

    ApplicationCluster? _cluster;
    ActorClusterClient? _writer;

    enum Fault
    {
        Pause,
        Cut,
        FreezeAndCut,
    }

    ApplicationCluster Cluster => _cluster!;

    IEnumerable<int> Nodes => Enumerable.Range(0, Cluster.Members);

    [LongFact(LongRun)]
    public Task C10_Busy_callers_get_no_stale_read_while_three_nodes_upgrade_from_0_8() => UpgradeAsync(members: 3);

    [LongFact(LongRun)]
    public Task C10_Busy_callers_get_no_stale_read_while_five_nodes_upgrade_from_0_8() => UpgradeAsync(members: 5);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _load.Dispose();
        _http.Dispose();
        if (_writer is not null) await _writer.DisposeAsync();
        if (_cluster is not null) await _cluster.DisposeAsync();
        _writerLinks.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    async Task UpgradeAsync(int members)
    {
        var released = await (await Checkout.BuildReleaseAsync("0.8.0")).BuildAsync("OdometerApplication", _directory);
        var upgraded = await Checkout.Current.BuildAsync("OdometerApplication", _directory);
        await StartAsync(released, members);
        var last = members - 1;

        await Cluster.DeployAsync(0, upgraded);
        await InjectEachFaultAsync(leader: 0, "a new leader with old followers");

        for (var node = 1; node < last; node++) await Cluster.DeployAsync(node, upgraded);
        await InjectEachFaultAsync(leader: last, "an old leader with new followers");
        await InjectEachFaultAsync(leader: 0, "a new leader with one old follower");

        await Cluster.DeployAsync(last, upgraded);
        await InjectEachFaultAsync(leader: 0, "a new leader with new followers");

        await _load.StopAsync();
        output.WriteLine(_load.Summary);
    }

    /// <summary>Starts nodes that each lead one partition and have a replica of all others, and then a writer and busy readers.</summary>
    async Task StartAsync(string assembly, int members)
    {
        string[] settings = [$"--ActorCluster:Partitions={members}", $"--ActorCluster:ReplicationFactor={members}", "--ActorCluster:Removal=manual"];
        _cluster = new ApplicationCluster(Path.Combine(_directory, "data"), output, settings) { Members = members };
        await Cluster.StartAsync(assembly);
        var via = Cluster.Addresses.ToDictionary(address => address, address => _writerLinks.To(address).Address);
        _writer = await ActorClusterClient.ConnectAsync(Cluster.Addresses, ClientOptions with { Via = via });
        await _load.AdvanceAllAsync(_writer);
        foreach (var identity in OdometerLoad.Identities)
            _groups.Add($"partition {(await Cluster.Admin.WhereAsync("odometer", identity)).Located.Partition}");

        _load.StartWriter(_writer);
        _load.StartReader("the steady client", OdometerLoad.ReaderOf(Cluster.Client), interval: ReadInterval);
        foreach (var node in Nodes) _load.StartReader(ApplicationCluster.NameOf(node), ReaderOf(node), workers: 1, ReadInterval);
    }

    async Task InjectEachFaultAsync(int leader, string stage)
    {
        foreach (var fault in Enum.GetValues<Fault>())
        {
            output.WriteLine($"{DateTime.UtcNow:T} {fault} at {stage}");

            // On a busy machine, an election can precede the freeze. Such a round proves less, so it runs again.
            await UntilAsync(async () => await ReplaceAsync(leader, fault) || fault != Fault.FreezeAndCut);
        }
    }

    /// <summary>Replaces a leader, writes through its successor, and reads from every node and from clients that know only the old leader.</summary>
    /// <returns>Whether the old leader still believed that it led after those reads.</returns>
    async Task<bool> ReplaceAsync(int leader, Fault fault)
    {
        await UntilAsync(() => LeadsOdometerAsync(leader), () => $"{ApplicationCluster.NameOf(leader)} leads none of {string.Join(", ", _groups)}.");

        // The busy client collects stamps, with which it confirms its own reads. The quiet one has none yet.
        await using var busy = await ActorClusterClient.ConnectAsync(Cluster.Addresses, ClientOptions);
        await using var quiet = await ActorClusterClient.ConnectAsync(Cluster.Addresses, ClientOptions);
        await _load.ReadAsync("a busy client", OdometerLoad.ReaderOf(busy), OdometerLoad.ReadsToResume);
        foreach (var identity in OdometerLoad.Identities) await quiet.Odometer(identity).Read();

        // As many nodes as possible stay with the leader. Their stamps remain valid, but are too few.
        var minority = Enumerable.Range(leader, Cluster.Members / 2).Select(node => node % Cluster.Members).ToList();
        await SetFaultAsync(fault, minority, isActive: true);
        await _load.AdvanceAllAsync(_writer!);

        var ofClients = Task.WhenAll(
            _load.ReadAsync("a busy client", OdometerLoad.ReaderOf(busy), 4 * OdometerLoad.InFlight),
            _load.ReadAsync("a quiet client", OdometerLoad.ReaderOf(quiet), 4 * OdometerLoad.InFlight));
        var ofMinority = ReadFromAsync(minority);
        await ReadFromAsync(Nodes.Except(minority));

        // A paused leader finds the reads in its sockets when it resumes, together with the messages of its successor.
        if (fault != Fault.Pause) await ofClients;
        var stillLeads = fault != Fault.Pause && await LeadsOdometerAsync(leader);
        await SetFaultAsync(fault, minority, isActive: false);
        await Task.WhenAll(ofClients, ofMinority);
        await _load.WaitForReadsAsync(OdometerLoad.Identities.Count);
        return stillLeads;
    }

    /// <summary>Begins or ends a fault of some nodes. The readers can always connect to them.</summary>
    async Task SetFaultAsync(Fault fault, List<int> minority, bool isActive)
    {
        foreach (var relay in minority.Select(node => _writerLinks.To(Cluster.Addresses[node])))
        {
            if (isActive) relay.Cut();
            else relay.Repair();
        }

        if (fault == Fault.Pause)
        {
            foreach (var node in minority) Cluster.Signal(node, isActive ? Signals.Stop : Signals.Continue);
            return;
        }

        if (fault == Fault.FreezeAndCut) await Task.WhenAll(minority.Select(node => PostAsync(node, isActive ? "freeze" : "thaw")));
        await Task.WhenAll(
            from caller in Nodes
            from callee in Nodes
            where minority.Contains(caller) != minority.Contains(callee)
            select PostAsync(caller, $"{(isActive ? "cut" : "repair")}?to={Cluster.Addresses[callee]}"));
    }

    async Task<bool> LeadsOdometerAsync(int node) =>
        (await Cluster.Admin.GroupsAsync(Cluster.Addresses[node])).Groups_.Any(group => group.Role == "Leader" && _groups.Contains(group.Name));

    Task ReadFromAsync(IEnumerable<int> nodes) =>
        Task.WhenAll(nodes.Select(node => _load.ReadAsync(ApplicationCluster.NameOf(node), ReaderOf(node), OdometerLoad.Identities.Count)));

    /// <summary>Returns a reader for which a node makes concurrent calls of the pure getter, and returns the lowest value.</summary>
    OdometerLoad.Reader ReaderOf(int node) =>
        (identity, _) => _http.GetFromJsonAsync<int>(UriOf(node, $"lowest?identity={identity}&calls={OdometerLoad.InFlight}"));

    async Task PostAsync(int node, string path)
    {
        using var response = await _http.PostAsync(UriOf(node, path), content: null);
        response.EnsureSuccessStatusCode();
    }

    Uri UriOf(int node, string path) => new($"http://{Cluster.HttpAddresses[node]}/{path}");
}

using ActorCluster.Calls;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Histories;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// A scenario's view of a simulated cluster. Everything in the cluster happens on the scenario's thread, between two of its <c>await</c>s.
/// </summary>
public sealed class GrainCluster
{
    readonly GrainRun _run;

    internal GrainCluster(GrainRun run) => _run = run;

    /// <summary>Gets the run, for tests that aim faults at particular nodes.</summary>
    internal GrainRun Run => _run;

    /// <summary>Gets the virtual clock. Wait on it with <c>Task.Delay(…, cluster.Time)</c>.</summary>
    public TimeProvider Time => _run.Time;

    /// <summary>Gets the scenario's random number generator, which returns the same values for the same seed.</summary>
    public Xoshiro256 Random => _run.Random;

    /// <summary>Gets the recorder of the operation history, which is checked for linearizability at the end of the run.</summary>
    public HistoryRecorder History => _run.History;

    /// <summary>Gets the undelivered messages between grains, as the newest replicas have them.</summary>
    public IReadOnlyList<SentMessage> Sent => _run.Sent;

    /// <summary>Gets all dead letters with their arguments, ordered by id, as the newest replicas have them.</summary>
    public IReadOnlyList<DeadLetter> DeadLetters => _run.DeadLetters;

    /// <summary>Gets the number of nodes.</summary>
    public int NodeCount => _run.Applications.Slots > 0 ? _run.Applications.Slots : _run.Nodes.Count;

    /// <summary>Returns the client with which an operator lists, retries and discards dead letters. Faults affect its connections too.</summary>
    /// <param name="number">The number of the client, from 0.</param>
    public DeadLetterClient Operator(int number = 0) => _run.Client(number).DeadLetters;

    /// <summary>
    /// Kills a node and restarts it with another version of the application. A node that a fault has stopped starts with that version when it
    /// returns. <see cref="State"/> uses the latest deployed version that has the kind.
    /// </summary>
    /// <param name="node">The number of the node, from 0 to below <see cref="NodeCount"/>.</param>
    /// <param name="kinds">The grains of that version.</param>
    public Task DeployAsync(int node, GrainKinds kinds) => DeployAsync(node, (_, _) => kinds);

    /// <summary>
    /// Deploys a version whose grains need the time or the tables of their node, as <see cref="DeployAsync(int, GrainKinds)"/> does.
    /// </summary>
    /// <param name="node">The number of the node, from 0 to below <see cref="NodeCount"/>.</param>
    /// <param name="kinds">Creates the grains of that version each time the node starts.</param>
    public Task DeployAsync(int node, Func<TimeProvider, TableClient, GrainKinds> kinds) => _run.DeployAsync(node, kinds);

    /// <summary>Kills and restarts the node that leads an identity's partition, if any does. Code on that node never sees the task end.</summary>
    public Task FailLeaderAsync(string identity) => _run.LeaderOf(identity) is { } leader ? _run.RestartAsync(leader) : Task.CompletedTask;

    /// <summary>Returns a client outside the cluster that calls grains. Faults affect its connections too.</summary>
    /// <param name="number">The number of the client, from 0.</param>
    public GrainClient Client(int number = 0) => _run.Client(number).Grains;

    /// <summary>Returns the table API of a client outside the cluster.</summary>
    internal TableCaller Tables(int number = 0) => _run.Client(number).Tables;

    /// <summary>
    /// Returns the key and lease API of a client. Use it only for requests that do not wait, because watches and lock waits would leave the
    /// simulation's thread.
    /// </summary>
    internal KeyOperations Keys(int number = 0) => _run.Client(number).Keys;

    /// <summary>Returns the API with which a client inspects and repairs grains.</summary>
    internal GrainRepairClient Repair(int number = 0) => _run.Client(number).Repair;

    /// <summary>Returns the export and import API of a client. Use memory streams, because file I/O would leave the simulation's thread.</summary>
    internal GrainTransferClient Transfer(int number = 0) => _run.Client(number).Transfer;

    /// <summary>Returns the latest committed state of a grain.</summary>
    public TState State<TState>(string kind, string identity) => (TState)_run.State(kind, identity);

    /// <summary>Registers an invariant that must hold after every entry that any partition commits.</summary>
    /// <param name="what">A description of the invariant, which is reported if it is violated.</param>
    /// <param name="holds">Checks the invariant, typically by reading <see cref="State"/>.</param>
    public void Always(string what, Func<bool> holds) => _run.Always(what, holds);

    /// <summary>
    /// Ends all faults. The task completes when every node works again and every sent message has been delivered or is a dead letter.
    /// </summary>
    public Task HealAsync() => _run.HealAsync();
}

using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>Options for one kind of replicated grain. Options that are not set fall back to the node's <c>GrainOptions</c>.</summary>
public sealed record GrainKindOptions
{
    internal static readonly GrainKindOptions Default = new();

    /// <summary>Gets how long an activation may go without a message before it is unloaded.</summary>
    public TimeSpan? Idle { get; init; }

    /// <summary>
    /// Gets how long a grain may go without a call before its state and collections are deleted, or null to keep grains forever. It is at least one
    /// second. Read-only calls count as use, and a grain that is active or has a reminder never expires.
    /// </summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>Gets the maximum number of messages that can wait for one activation.</summary>
    public int? MaxWaiting { get; init; }

    /// <summary>Gets what happens when a message arrives and the activation's queue is full.</summary>
    public WhenFull WhenFull { get; init; }

    /// <summary>
    /// Gets the maximum number of calls of this kind that can be in flight on one node, or null for no limit. Further calls are rejected as
    /// <c>Overloaded</c>.
    /// </summary>
    public int? MaxCalls { get; init; }

    /// <summary>
    /// Gets a value that indicates whether waiting calls run as a batch and share one commit, if their code does not await or has
    /// <see cref="GroupCommitAttribute"/>. The default is true. Set it to false if blocking I/O must see only committed state.
    /// </summary>
    public bool GroupCommit { get; init; } = true;

    /// <summary>
    /// Gets a value that indicates whether the kind has a single grain, <see cref="GrainKinds.SingletonIdentity"/>. That grain is activated without
    /// being called, on the node that leads its partition, and stays active. If that node is lost, it is activated on the next leader.
    /// </summary>
    public bool IsSingleton { get; init; }

    /// <summary>
    /// Gets the strategy that chooses the node for each grain (see <see cref="GrainPlacement"/>). If it is null, a grain runs on the node that leads
    /// its partition. That is fastest, because for a grain on any other node, every call and every commit goes through the leader. Placement requires
    /// every node in the cluster to run this release; until then, grains run on the leader.
    /// </summary>
    public IGrainPlacement? Placement { get; init; }

    /// <summary>
    /// Gets the maximum number of stateless workers per node. A value above 0 makes the kind's grains stateless workers, which handle the calls that
    /// arrive on their node. Each worker serves one identity, and an idle one is replaced when another identity needs its place. Nothing that they do
    /// is written to a log, so they cannot keep state, send messages or set reminders.
    /// </summary>
    public int Workers { get; init; }

    /// <summary>Gets whether the kind has the form <see cref="GrainForm.Worker"/>, for a node that may lack its class.</summary>
    internal bool IsWorker => Workers > 0;

    /// <summary>
    /// Gets the schema version of the state, which is stored with each state. States that were stored before the kind had a version have version 0.
    /// Increase it together with <see cref="Migrate"/>, and only after all nodes run a release that supports state versions.
    /// </summary>
    public uint StateVersion { get; init; }

    /// <summary>
    /// Gets the function that converts a stored state from an older version to <see cref="StateVersion"/>. It is called when a grain is activated,
    /// and the result is stored with the grain's next change. It must return the same result on every node. For an event-sourced grain, it
    /// receives the state after all events. It is not called for a grain that has never stored a JSON state.
    /// </summary>
    public Func<uint, ByteString, ByteString>? Migrate { get; init; }

    /// <summary>Gets how the grain handles a call that one of its own running calls waits for (A → B → A).</summary>
    public CallbackMode Callbacks { get; init; }

    /// <summary>
    /// Gets a value that indicates whether read-only calls run one at a time like all others. Set it if the grain's methods share a service that
    /// allows one operation at a time, such as a <c>DbContext</c>.
    /// </summary>
    public bool ExclusiveReads { get; init; }

    /// <summary>
    /// Gets a value that indicates whether a grain's topic subscriptions end when it is deleted or expires. Subscribing a grain then
    /// stores it, and an event for a grain that is not stored runs no handler.
    /// </summary>
    public bool UnsubscribeOnDelete { get; init; }

    /// <summary>
    /// Gets a value that indicates whether all calls that the handlers of this kind make count as <c>[Repeatable]</c>. Set it only if those calls
    /// and their writes are harmless when they take effect twice.
    /// </summary>
    public bool? AllowRepeatedCalls { get; init; }

    internal StateMigration? Migrations { get; init; }

    /// <summary>Returns these options with a conversion of the state to the next version, and raises <see cref="StateVersion"/> to that.</summary>
    /// <typeparam name="TOld">The type of the state in that version. It must declare every stored property.</typeparam>
    /// <typeparam name="TNew">The type of the state in the next version.</typeparam>
    /// <param name="version">The version to convert. A state that was stored without one has version 0. Add versions in ascending order.</param>
    /// <param name="convert">Converts a state. It must return the same result on every node.</param>
    /// <param name="revert">
    /// Converts a state back, so that <c>actorctl grain migrate --to</c> can prepare a rollback. Whatever it leaves out is then lost.
    /// </param>
    /// <exception cref="ArgumentException">The conversion does not continue from the version and the type of the previous one.</exception>
    public GrainKindOptions MigrateFrom<TOld, TNew>(uint version, Func<TOld, TNew> convert, Func<TNew, TOld>? revert = null)
        where TOld : class
        where TNew : class =>
        this with { Migrations = StateMigration.After(Migrations, version, convert, revert), StateVersion = Math.Max(StateVersion, version + 1) };

    /// <summary>The time to live in milliseconds, or 0 if there is none.</summary>
    internal ulong TimeToLiveMs => (ulong)((TimeToLive?.Ticks ?? 0) / TimeSpan.TicksPerMillisecond);

    /// <summary>Returns the idle timeout. The time to live counts from the end of an activation, so a short one lowers the node's default.</summary>
    internal TimeSpan IdleOr(TimeSpan usual) => Idle ?? (TimeToLive / 4 is { } quarter && quarter < usual ? quarter : usual);

    /// <summary>Validates the options. Returns the error, or null if they are valid.</summary>
    internal string? Check() =>
        Idle <= TimeSpan.Zero ? $"{nameof(Idle)} is {Idle}; it must be above 0"
        : TimeToLive < TimeSpan.FromSeconds(1) ? $"{nameof(TimeToLive)} is {TimeToLive}; it must be at least 1 s"
        : TimeToLive is not null && (IsSingleton || IsWorker) ? $"{nameof(TimeToLive)} does not apply to singletons and stateless workers"
        : MaxWaiting < 1 ? $"{nameof(MaxWaiting)} is {MaxWaiting}; it must be at least 1"
        : MaxCalls < 1 ? $"{nameof(MaxCalls)} is {MaxCalls}; it must be at least 1"
        : Workers < 0 ? $"{nameof(Workers)} is {Workers}; it must be at least 0"
        : IsWorker && IsSingleton ? $"{nameof(Workers)} and {nameof(IsSingleton)} are mutually exclusive"
        : IsWorker && Placement is not null
            ? $"{nameof(Workers)} and {nameof(Placement)} are mutually exclusive: workers run on the node that receives the call"
        : IsWorker && WhenFull != WhenFull.Reject ? $"{nameof(Workers)} and {nameof(WhenFull)} = {WhenFull} are mutually exclusive"
        : IsWorker && UnsubscribeOnDelete ? $"{nameof(UnsubscribeOnDelete)} does not apply to stateless workers"
        : !Enum.IsDefined(Callbacks) ? $"{nameof(Callbacks)} is {Callbacks}; expected a {nameof(CallbackMode)}"
        : Migrations?.From >= StateVersion ? $"{nameof(StateVersion)} is {StateVersion}, but a migration converts version {Migrations.From}"
        : StateVersion > (Migrations?.From + 1 ?? 0) && Migrate is null
            ? $"{nameof(StateVersion)} is {StateVersion}, but {nameof(Migrate)} is missing; "
            + "if the stored bytes need no change, set it to (_, state) => state"
        : null;

    /// <summary>Returns a stored state, migrated to the current version if necessary.</summary>
    /// <exception cref="InvalidDataException">The state was written by a newer version.</exception>
    internal StoredGrain Read(StoredGrain stored, ReplicatedGrain grain)
    {
        if (stored.Version == 0 || stored.StateVersion == StateVersion) return stored with { StateVersion = StateVersion };
        if (stored.StateVersion > StateVersion)
            throw new InvalidDataException($"the stored state has version {stored.StateVersion}; this node knows versions up to {StateVersion}");
        var state = grain.Model.Migrate(stored.State, bytes => Convert(bytes, stored.StateVersion, grain.GetType()));
        return stored with { State = state, StateVersion = StateVersion };
    }

    /// <summary>Converts a state of the current version back to an earlier one.</summary>
    /// <exception cref="InvalidDataException">A step has no reverse function.</exception>
    internal ByteString Revert(ByteString state, uint version, ReplicatedGrain grain)
    {
        var steps = StepsBackTo(version);
        return grain.Model.Migrate(state, bytes => steps.Aggregate(bytes, (later, revert) => revert(grain.GetType(), later)));
    }

    /// <exception cref="InvalidDataException">A step has no reverse function.</exception>
    internal List<Func<Type, ByteString, ByteString>> StepsBackTo(uint version)
    {
        var steps = new List<Func<Type, ByteString, ByteString>>();
        for (var from = StateVersion; from > version; from--)
        {
            steps.Add(Migrations?.Find(from - 1)?.Revert ?? throw new InvalidDataException(
                $"no migration converts state version {from} back; pass the reverse function to MigrateFrom, "
                + "or run 'actorctl grain migrate' without --to"));
        }

        return steps;
    }

    ByteString Convert(ByteString state, uint version, Type grain)
    {
        for (; Migrations?.Find(version) is { } step; version++) state = step.Convert(grain, state);
        if (version == StateVersion) return state;
        return Migrate?.Invoke(version, state) ?? throw new InvalidDataException($"no migration converts state version {version}; add MigrateFrom");
    }
}

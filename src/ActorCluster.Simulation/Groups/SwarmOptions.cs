using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Simulation.Groups;

/// <summary>
/// The parameters of one run, generated from its seed: sizes, speeds and a subset of the faults (swarm testing; Groce et al., 2012). Runs that omit a
/// fault explore the others more deeply.
/// </summary>
sealed record SwarmOptions
{
    static readonly JsonSerializerOptions Json =
        new() { Converters = { new JsonStringEnumConverter() }, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    public required ulong Seed { get; init; }

    public required int Nodes { get; init; }

    /// <summary>Gets the initial number of voters per group. The other nodes wait to become members.</summary>
    public required int Voters { get; init; }

    public required int Groups { get; init; }

    public required int Clients { get; init; }

    /// <summary>Gets the number of operations that each client performs before it stops.</summary>
    public required int OperationsPerClient { get; init; }

    public required int Keys { get; init; }

    public required int TickMicros { get; init; }

    /// <summary>Gets the maximum fraction by which a node's clock runs fast or slow.</summary>
    public required double ClockSkew { get; init; }

    /// <summary>
    /// Gets a value that indicates whether leaders serve lease reads. The clocks stay within the drift bound that the leases assume.
    /// </summary>
    public required bool LeaseReads { get; init; }

    /// <summary>Gets whether the first attempts of reads carry the stamp of a node, or are confirmed by their clients.</summary>
    public bool CallerProofs { get; init; }

    public required NetworkFaults Network { get; init; }

    /// <summary>Gets the maximum normal duration of a write, and of a sync.</summary>
    public required int DiskMicros { get; init; }

    /// <summary>Gets the maximum delay between commit and apply.</summary>
    public required int ApplyMicros { get; init; }

    /// <summary>Gets the number of entries after which a replica takes a snapshot, or 0 for never.</summary>
    public required int SnapshotEntries { get; init; }

    /// <summary>Gets the maximum payload of one append message, in bytes. With 1, every entry is sent separately.</summary>
    public required int MaxAppendBytes { get; init; }

    public required int MaxInflightMessages { get; init; }

    /// <summary>Gets the number of entries that are kept below a snapshot for followers that lag slightly.</summary>
    public required int KeepTailEntries { get; init; }

    /// <summary>Gets the bytes of entries that are also kept below a snapshot for an absent member.</summary>
    public int KeepForAbsentBytes { get; init; }

    /// <summary>Gets the size of a log segment, in bytes. Small segments rotate often.</summary>
    public required int SegmentBytes { get; init; }

    /// <summary>Gets the size limit of a node's log.</summary>
    public long MaxLogBytes { get; init; } = long.MaxValue;

    [JsonIgnore]
    public NodeLogOptions Log => new(SegmentBytes, MaxLogBytes);

    /// <summary>Gets the mean virtual time between two moves of the nemesis.</summary>
    public required int NemesisMicros { get; init; }

    /// <summary>Gets the duration of outages, as a fraction of the usual duration.</summary>
    public double Outages { get; init; } = 1;

    /// <summary>Gets the moves that the nemesis may make.</summary>
    public required IReadOnlyList<NemesisMove> Moves { get; init; }

    /// <summary>Gets the duration of the safety phase, in which faults are injected.</summary>
    public required long SafetyMicros { get; init; }

    /// <summary>Gets the probability that a disk read returns fewer bytes than requested.</summary>
    public double ShortReads { get; init; }

    /// <summary>Gets the probability that a client uses no session and never retries a write.</summary>
    public required double ClientsWithoutSession { get; init; }

    /// <summary>Gets the number of ticks after which an idle group sleeps, or 0 for never.</summary>
    public int SleepAfterTicks { get; init; }

    /// <summary>Gets the interval at which all clients pause together, or 0 for never. Without these pauses, few groups would ever be idle.</summary>
    public int QuietEveryMicros { get; init; }

    /// <summary>Gets how long all clients pause together.</summary>
    public int QuietMicros { get; init; }

    /// <summary>Gets the interval at which a group's replicas compare their states if anything was written, or 0 for never.</summary>
    public int CheckEveryMicros { get; init; }

    /// <summary>Gets the minimum number of core steps. The safety phase and the clients continue until it is reached.</summary>
    public int MinCoreSteps { get; init; }

    /// <summary>Gets the bug that is injected on purpose.</summary>
    public InjectedFault Fault { get; init; }

    /// <summary>Gets a value that indicates whether the cluster's internal invariants are checked, in addition to what clients can observe.</summary>
    public bool CheckInside { get; init; } = true;

    public static SwarmOptions Draw(ulong seed)
    {
        var random = new Xoshiro256(seed).Split(0x5a);
        var nodes = random.Next(20) switch { 0 => 1, 1 => 2, < 13 => 3, 13 => 4, < 18 => 5, 18 => 6, _ => 7 };
        var moves = new List<NemesisMove>();
        foreach (var move in Enum.GetValues<NemesisMove>())
            if (move != NemesisMove.StallLeader && random.Chance(0.55)) moves.Add(move);
        // With few voters or changing voters, the damaged ones could form a majority, and such a group waits for an operator.
        if (nodes < 3)
        {
            moves.Remove(NemesisMove.DamageDisk);
            moves.Remove(NemesisMove.WipeDisk);
        }

        if (moves.Contains(NemesisMove.DamageDisk) && moves.Contains(NemesisMove.WipeDisk))
            moves.Remove(random.Chance(0.5) ? NemesisMove.DamageDisk : NemesisMove.WipeDisk);
        if (moves.Contains(NemesisMove.DamageDisk) && moves.Contains(NemesisMove.ChangeMembers))
            moves.Remove(random.Chance(0.5) ? NemesisMove.DamageDisk : NemesisMove.ChangeMembers);

        // Use a separate generator, so that these values do not shift any others.
        var later = new Xoshiro256(seed).Split(0x1ea5e);
        var leases = later.Chance(0.4);
        if (later.Chance(leases ? 0.8 : 0.2)) moves.Add(NemesisMove.StallLeader);
        var calm = random.Chance(0.15);
        return new SwarmOptions
        {
            Seed = seed,
            Nodes = nodes,
            Voters = random.Chance(0.6) || moves.Contains(NemesisMove.DamageDisk) ? nodes : random.Next(1, nodes + 1),
            Groups = random.Chance(0.02) ? random.Next(8, 33) : random.Next(1, nodes >= 5 ? 3 : 5),
            Clients = random.Next(2, 7),
            OperationsPerClient = random.Chance(0.7) ? random.Next(20, 60) : random.Next(100, 250),
            Keys = random.Next(1, 7),
            TickMicros = random.Next(10_000, 50_000),
            ClockSkew = random.Chance(0.5) ? 0 : 0.2,
            LeaseReads = leases,
            Network = new NetworkFaults(
                MinDelayMicros: random.Next(20, 500),
                MaxDelayMicros: random.Next(500, random.Chance(0.5) ? 5_000 : 60_000),
                Loss: calm || random.Chance(0.4) ? 0 : random.Next(1, 12) / 100.0,
                Duplicate: calm || random.Chance(0.4) ? 0 : random.Next(1, 10) / 100.0,
                Straggle: calm || random.Chance(0.4) ? 0 : random.Next(1, 10) / 100.0,
                MaxStraggleMicros: random.Next(10_000, 3_000_000)),
            DiskMicros = random.Next(100, random.Chance(0.7) ? 10_000 : 150_000),
            ApplyMicros = random.Next(1, random.Chance(0.7) ? 1_000 : 100_000),
            SnapshotEntries = random.Chance(0.3) ? 0 : random.Next(3, 40),
            MaxAppendBytes = random.Chance(0.4) ? 1 : random.Next(100, 5000),
            MaxInflightMessages = random.Chance(0.4) ? random.Next(1, 4) : 64,
            KeepTailEntries = random.Chance(0.5) ? 0 : random.Next(1, 20),
            SegmentBytes = random.Next(2, 17) * 4096,
            NemesisMicros = random.Next(150_000, 1_500_000),
            Moves = moves,
            SafetyMicros = random.Next(6, 16) * 1_000_000L,
            ClientsWithoutSession = random.Chance(0.5) ? 0 : 0.5,
            ShortReads = random.Chance(0.5) ? 0 : 0.3,
            MaxLogBytes = random.Chance(0.5) ? long.MaxValue : 0, // 0 selects the smallest possible limit.
            SleepAfterTicks = random.Chance(0.3) ? 0 : random.Next(1, 31),
            QuietEveryMicros = random.Chance(0.4) ? 0 : random.Next(2_000_000, 6_000_000),
            QuietMicros = random.Next(500_000, 3_000_000),
            CheckEveryMicros = later.Chance(0.4) ? later.Next(500_000, 5_000_000) : 0,
            KeepForAbsentBytes = later.Chance(0.5) ? 0 : later.Next(200, 20_000),
        };
    }

    /// <summary>Gets the maximum rate by which one node's clock can outrun another's. It is exactly the bound that leases depend on.</summary>
    [JsonIgnore]
    public double MaxClockDrift => ((1 + ClockSkew) / (1 - ClockSkew)) - 1;

    /// <summary>Returns all options as one line of JSON, from which <see cref="FromJson"/> recreates the same run.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, Json);

    /// <summary>Parses the options of a recorded run.</summary>
    /// <exception cref="JsonException">The text is not in the format that <see cref="ToJson"/> writes.</exception>
    public static SwarmOptions FromJson(string text) =>
        JsonSerializer.Deserialize<SwarmOptions>(text, Json) ?? throw new JsonException("expected a JSON object of swarm options, but found null");

    /// <summary>Gets a client's longest pause between two operations, which spreads its work over the safety phase and slightly beyond.</summary>
    [JsonIgnore]
    public int ThinkMicros => (int)(SafetyMicros * 2 / OperationsPerClient);

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"seed {Seed}: {Nodes} nodes, {Voters} voters at first, {Groups} groups, "
            + $"{Clients} clients × {OperationsPerClient} operations on {Keys} keys, tick {TickMicros} µs, "
        + $"network {Network.MinDelayMicros}..{Network.MaxDelayMicros} µs loss {Network.Loss} duplicate {Network.Duplicate} straggle "
        + $"{Network.Straggle}, "
        + $"disk {DiskMicros} µs, apply {ApplyMicros} µs, snapshot every {SnapshotEntries}, segments {SegmentBytes} B, log {MaxLogBytes} B, "
        + $"short reads {ShortReads}, "
        + $"appends up to {MaxAppendBytes} B, {MaxInflightMessages} in flight, tail {KeepTailEntries}, {(LeaseReads ? "lease reads, " : "")}"
        + $"sleep after {SleepAfterTicks} ticks, all rest for {QuietMicros} of {QuietEveryMicros} µs, states compared every {CheckEveryMicros} µs, "
        + $"nemesis every {NemesisMicros} µs: {string.Join(' ', Moves)}; injected fault: {Fault}");
}

/// <summary>A fault that the nemesis can inject.</summary>
public enum NemesisMove
{
    /// <summary>One node loses power. Only some of its unsynced writes survive.</summary>
    PowerLoss,

    /// <summary>One node is killed, as by <c>kill -9</c>. The kernel keeps everything that was written.</summary>
    Kill,

    /// <summary>All nodes lose power at the same time.</summary>
    PowerLossOfAll,

    /// <summary>One node loses power during one of its next few disk operations.</summary>
    PowerLossInDiskOperation,

    /// <summary>A sync fails on one node, which must then stop itself.</summary>
    SyncError,

    /// <summary>One node is paused, as by SIGSTOP or a long garbage collection, and then processes everything that was queued for it.</summary>
    Pause,

    /// <summary>The network is partitioned symmetrically.</summary>
    Partition,

    /// <summary>The leader of a group is isolated from the other nodes.</summary>
    IsolateLeader,

    /// <summary>One direction of one link is cut.</summary>
    OneWayCut,

    /// <summary>One direction of one link becomes slow.</summary>
    SlowLink,

    /// <summary>A disk takes seconds to sync.</summary>
    DiskStall,

    /// <summary>A leader is asked to transfer its leadership.</summary>
    TransferLeadership,

    /// <summary>A group's voters and learners are changed.</summary>
    ChangeMembers,

    /// <summary>
    /// A new leader loses power or is partitioned within its first few messages, and returns soon afterward. This leaves logs with tails from many
    /// terms (Raft paper, figure 8).
    /// </summary>
    StrikeNewLeader,

    /// <summary>
    /// A node loses power and finds durable bytes damaged in its log, its snapshots or its second copy of the votes. The node is one of a minority
    /// that is fixed for the whole run. A majority is never damaged, because some replica must hold what was acknowledged.
    /// </summary>
    DamageDisk,

    /// <summary>
    /// A node loses its whole disk, returns with an empty one as a new node, and replaces its old self, first as a learner and then through a joint
    /// configuration. A group never loses a majority this way.
    /// </summary>
    WipeDisk,

    /// <summary>A disk is full for a while.</summary>
    DiskFull,

    /// <summary>A node is notified that its connection to a leader broke, which may or may not be true.</summary>
    ConnectionHint,

    /// <summary>
    /// A leader's node is paused. When it resumes, it hears only from clients and from no other node for a while. Without leases, half of these
    /// moves stall only the mailboxes of its replicas, so that it still serves reads.
    /// </summary>
    StallLeader,
}

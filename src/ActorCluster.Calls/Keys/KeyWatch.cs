using System.Threading.Channels;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Places = System.Collections.Generic.IReadOnlyList<(uint Partition, ulong LastHash)>;

namespace ActorCluster.Calls;

/// <summary>The type of a change to a key.</summary>
public enum KeyEventKind
{
    /// <summary>The key has a new value.</summary>
    Put,

    /// <summary>The key was deleted.</summary>
    Deleted,

    /// <summary>The key expired.</summary>
    Expired,

    /// <summary>No watched key has changed, but <see cref="KeyWatch.Position"/> has advanced. This event is reported only on request.</summary>
    Progress,
}

/// <summary>A change to a key.</summary>
/// <param name="Kind">The type of the change.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The key's new value.</param>
/// <param name="Version">The version of the change.</param>
public sealed record KeyEvent(KeyEventKind Kind, string Key, ReadOnlyMemory<byte> Value, ulong Version)
{
    /// <summary>Gets the content type of the new value, or an empty string if there is none.</summary>
    public string ContentType { get; init; } = "";
}

/// <summary>
/// A stream of the changes to a set of keys, starting at a position. Each change is reported once, and the changes of one partition, and therefore of
/// one key, are reported in order. The watch resumes automatically when nodes are lost. A consumer that reads too slowly or returns too late gets
/// <see cref="ErrorCode.PositionTooOld"/>. Enumerate the watch again to resume where it ended. Only one enumeration may run at a time.
/// </summary>
public sealed class KeyWatch : IAsyncEnumerable<KeyEvent>
{
    /// <summary>How long a partition waits for a change before it responds that there was none.</summary>
    internal static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);

    /// <summary>The time that is allowed for a response in addition to the wait.</summary>
    internal static readonly TimeSpan Answer = TimeSpan.FromSeconds(1);

    const int MaxChanges = 1000;

    readonly PartitionCaller _caller;
    readonly KvRange _range;
    readonly string? _key;
    readonly string? _from;
    readonly Func<Failure, string?, Exception> _error;
    KeyPositions? _positions;

    internal KeyWatch(PartitionCaller caller, KvRange range, string? key, string? from, Func<Failure, string?, Exception> error) =>
        (_caller, _range, _key, _from, _error) = (caller, range, key, from, error);

    /// <summary>
    /// Gets the position up to which all changes have been reported. A later watch can resume from it. It is empty until the first position is known.
    /// </summary>
    public string Position => _positions?.ToString() ?? _from ?? "";

    /// <summary>
    /// Gets or sets a value that indicates whether the watch also reports <see cref="KeyEventKind.Progress"/>, at the start and then every few
    /// seconds.
    /// </summary>
    public bool TellsProgress { get; set; }

    /// <inheritdoc/>
    public async IAsyncEnumerator<KeyEvent> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        var (partitions, positions) = await BeginAsync(cancellationToken).ConfigureAwait(false);
        // The first request does not wait, so that existing changes arrive immediately and a position that is too old is reported before anything
        // else.
        var first = await Task.WhenAll(partitions.Select(async p =>
            (Place: p, Answer: await AskAsync(p, positions[p.Partition], TimeSpan.Zero, cancellationToken).ConfigureAwait(false)))).ConfigureAwait(
                false);
        if (first.Select(f => f.Answer.Failure).FirstOrDefault(f => f is not null) is { } failure)
            throw await ErrorAsync(failure, cancellationToken).ConfigureAwait(false);
        _positions = positions;
        var answers = Channel.CreateBounded<(uint Partition, KvReply Reply)>(1);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var following = first.Select(f => FollowAsync(f.Place, f.Answer.Reply!, answers.Writer, end.Token)).ToArray();
        try
        {
            if (TellsProgress) yield return Progress;
            var told = _caller.Time.GetTimestamp();
            while (true)
            {
                var (partition, reply) = await NextAsync(answers.Reader, cancellationToken).ConfigureAwait(false);
                foreach (var change in reply.Changes)
                {
                    positions[partition] = change.Position;
                    yield return EventOf(change);
                }

                positions[partition] = reply.Position;
                if (!TellsProgress || (reply.Changes.Count == 0 && _caller.Time.GetElapsedTime(told) < Wait / 2)) continue;
                told = _caller.Time.GetTimestamp();
                if (reply.Changes.Count == 0) yield return Progress;
            }
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(following).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <inheritdoc cref="KeyOperations.AwaitJoin"/>
    internal Func<CancellationToken, Task>? AwaitJoin { get; init; }

    static KeyEvent Progress { get; } = new(KeyEventKind.Progress, "", default, 0);

    async ValueTask<(uint Partition, KvReply Reply)> NextAsync(ChannelReader<(uint, KvReply)> answers, CancellationToken ct)
    {
        try
        {
            return await answers.ReadAsync(ct).ConfigureAwait(false);
        }
        catch (ChannelClosedException e) when (e.InnerException is KeyCallException ended)
        {
            throw await ErrorAsync(ended.Failure, ct).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the watched partitions and the starting position of each.</summary>
    async Task<(Places Partitions, KeyPositions Positions)> BeginAsync(CancellationToken ct)
    {
        if (AwaitJoin is not null) await AwaitJoin(ct).ConfigureAwait(false);
        var given = _positions;
        if (given is null && !string.IsNullOrEmpty(_from)) given = KeyPositions.Parse(_from) ?? throw _error(KeyPositions.Malformed(_from), null);
        if (given is null) return await NowAsync(ct).ConfigureAwait(false);
        var (partitions, failure) = await PartitionsAsync(ct).ConfigureAwait(false);
        if (failure is not null) throw _error(failure, null);
        var positions = new KeyPositions();
        foreach (var (partition, _) in partitions)
        {
            if (!given.TryGetValue(partition, out var position)) throw await ErrorAsync(WereSplit(), ct).ConfigureAwait(false);
            positions.Add(partition, position);
        }

        return (partitions, positions);
    }

    async Task<(Places Partitions, KeyPositions Positions)> NowAsync(CancellationToken ct)
    {
        while (true)
        {
            var (partitions, failure) = await PartitionsAsync(ct).ConfigureAwait(false);
            var answers = await Task.WhenAll(partitions.Select(p => AskAsync(p, after: 0, TimeSpan.Zero, ct))).ConfigureAwait(false);
            failure ??= answers.Select(a => a.Failure).FirstOrDefault(f => f is not null);
            if (failure is null)
            {
                var now = new KeyPositions();
                foreach (var (partition, answer) in partitions.Zip(answers)) now.Add(partition.Partition, answer.Reply!.Position);
                return (partitions, now);
            }

            if (failure.Code != ErrorCode.WrongPartition) throw _error(failure, null);
            await Task.Delay(KeyPages.Pause, _caller.Time, ct).ConfigureAwait(false); // The map predates a split.
        }
    }

    /// <summary>Returns the watched partitions, each with its last relevant hash.</summary>
    async ValueTask<(Places Partitions, Failure? Failure)> PartitionsAsync(CancellationToken ct)
    {
        if (_key is null)
        {
            var (all, unknown) = await _caller.AllAsync(ct).ConfigureAwait(false);
            ct.ThrowIfCancellationRequested();
            return ([.. all.Select(p => (p.Partition, p.LastHash))], unknown);
        }

        var (partition, failure) = await _caller.FindAsync(_key, ct).ConfigureAwait(false);
        ct.ThrowIfCancellationRequested();
        return ([(partition, StableHash.Of(_key))], failure);
    }

    /// <summary>
    /// Passes a partition's responses to the consumer, and requests the next one only after the channel has accepted the previous one.
    /// </summary>
    async Task FollowAsync((uint Partition, ulong LastHash) place, KvReply reply, ChannelWriter<(uint, KvReply)> answers, CancellationToken ct)
    {
        try
        {
            while (true)
            {
                await answers.WriteAsync((place.Partition, reply), ct).ConfigureAwait(false);
                reply = await NextAsync(place, reply.Position, ct).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            answers.TryComplete(e);
        }
    }

    async Task<KvReply> NextAsync((uint Partition, ulong LastHash) place, ulong after, CancellationToken ct)
    {
        while (true)
        {
            var (reply, failure) = await AskAsync(place, after, Wait, ct).ConfigureAwait(false);
            if (failure is null) return reply!;
            // Without a quorum there are no changes, so nothing is lost. The request has already waited a long time, so retry without a delay.
            if (_caller.IsClosed || failure.Code == ErrorCode.WrongPartition || !RetryRules.IsRetryable(failure.Code, waitsForRoom: false))
                throw new KeyCallException(failure);
        }
    }

    async Task<(KvReply? Reply, Failure? Failure)> AskAsync((uint Partition, ulong LastHash) place, ulong after, TimeSpan wait, CancellationToken ct)
    {
        var watch = new KvWatch { Range = _range, After = after, WaitMs = (uint)wait.TotalMilliseconds, Limit = MaxChanges };
        var request = new KvRequest { Watch = watch, Partition = place.Partition, LastHash = place.LastHash };
        var (answer, failure) = await _caller.CallInTimeAsync(
            PartitionRequest.Of("", request) with { Partition = place.Partition, AttemptTimeout = wait + Answer }, ct).ConfigureAwait(false);
        ct.ThrowIfCancellationRequested();
        return (answer?.KvReply, failure);
    }

    async Task<Exception> ErrorAsync(Failure failure, CancellationToken ct)
    {
        if (failure.Code == ErrorCode.WrongPartition) failure = WereSplit();
        return _error(failure, failure.Code == ErrorCode.PositionTooOld ? (await NowAsync(ct).ConfigureAwait(false)).Positions.ToString() : null);
    }

    static Failure WereSplit() => Failures.NotExecuted(
        ErrorCode.PositionTooOld,
        "partitions were split or merged since this position: read the keys again, and watch from the position that comes with them");

    static KeyEvent EventOf(KvChange change) => new(
        change.Kind switch
        {
            KvChange.Types.Kind.Put => KeyEventKind.Put,
            KvChange.Types.Kind.Deleted => KeyEventKind.Deleted,
            _ => KeyEventKind.Expired,
        },
        change.Key, change.Value.Memory, change.Version)
    {
        ContentType = change.ContentType,
    };
}

using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>A collection value that was stored without a member which an initializer generates, such as a new identifier.</summary>
/// <param name="Collection">The collection's name.</param>
/// <param name="Shape">The collection's shape.</param>
/// <param name="Row">The value's row.</param>
/// <param name="Stored">The bytes that lack the member.</param>
readonly record struct IncompleteRow(string Collection, string Shape, ByteString Row, ByteString Stored);

/// <summary>
/// Gives all turns of an activation the members that the first one has generated for a stored value. A read cannot store them, so a turn of this
/// class does. This class is thread-safe.
/// </summary>
sealed class GeneratedValues(ReplicatedGrain grain)
{
    /// <summary>The size of the values that are remembered. One turn can store all of them.</summary>
    const int MaxBytes = Limits.MaxValueBytes / 2;

    /// <summary>A read that began before a value was stored still finds its old bytes.</summary>
    static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);

    // These change under the lock of this object.
    readonly Dictionary<IncompleteRow, (ByteString Bytes, Task Stored)> _completed = [];
    TaskCompletionSource<bool>? _nextTurn;
    long _bytes;

    /// <summary>Returns the bytes that replace a stored value, with the task of the turn that stores them. Returns null if too many wait.</summary>
    /// <param name="row">The stored value.</param>
    /// <param name="generated">The value as the caller has read it, which counts unless another turn was faster.</param>
    public (ByteString Bytes, Task Stored)? Complete(IncompleteRow row, ByteString generated)
    {
        lock (this)
        {
            if (_completed.TryGetValue(row, out var known)) return known;
            var size = SizeOf(row, generated);
            if (_bytes + size > MaxBytes) ForgetStored();
            if (_bytes > 0 && _bytes + size > MaxBytes) return null;
            if (_nextTurn is null) RunAfter(TimeSpan.Zero, Store);
            _nextTurn ??= new();
            _bytes += size;
            return _completed[row] = (generated, _nextTurn.Task);
        }
    }

    static int SizeOf(IncompleteRow row, ByteString completed) => CollectionOfTurn.OverheadBytes + row.Row.Length + completed.Length;

    void Store()
    {
        using var turn = grain.LockWork();
        lock (this)
        {
            var thisTurn = _nextTurn!;
            _nextTurn = null;
            RunAfter(Retention, () => Forget(thisTurn.Task));
            foreach (var (row, completed) in _completed.Where(entry => entry.Value.Stored == thisTurn.Task))
                turn.Collections.Open(row.Collection, row.Shape).TryReplace(row.Row, row.Stored, completed.Bytes);
            (turn.WorkForEffects.Notifications ??= new()).Add(isCommitted => thisTurn.CompleteWithoutContext(isCommitted), bytes: 1);
        }
    }

    void ForgetStored()
    {
        var ended = _completed.Values.Select(completed => completed.Stored).Where(task => task.IsCompleted).Distinct().ToList();
        foreach (var turn in ended) Forget(turn);
    }

    /// <summary>If the turn has failed, the next read generates the values again, and requests another turn.</summary>
    void Forget(Task turn)
    {
        lock (this)
        {
            foreach (var (row, completed) in _completed)
            {
                if (completed.Stored == turn && _completed.Remove(row)) _bytes -= SizeOf(row, completed.Bytes);
            }
        }
    }

    void RunAfter(TimeSpan delay, Action turn)
    {
        var tick = RequestReader.TickOf(turn, _ =>
        {
            turn();
            return Task.CompletedTask;
        });
        grain.Timers.Add(new GrainTimer(tick, delay, Timeout.InfiniteTimeSpan, keepsLoaded: delay == TimeSpan.Zero));
    }
}

using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>
/// The built-in kind <c>signalr</c>: a short log of opaque entries, which all servers of a hub append to and read. It stores nothing about its
/// readers, so a slow or dead server costs nothing. Unlike a topic, it keeps its entries in a collection, and can therefore retain a large burst.
/// </summary>
sealed class HubLogGrain : ReplicatedGrain<HubLogState>
{
    public const string KindName = "signalr";

    const int MaxEntryBytes = 768 * 1024;
    const int RetainedBytes = 32 * 1024 * 1024;

    /// <summary>The size that an entry counts for in addition to its data. It bounds the number of entries.</summary>
    const int OverheadBytes = 512;

    /// <summary>The most that one turn removes. It exceeds what a turn can append.</summary>
    const int TrimmedBytesPerTurn = 1024 * 1024;

    static readonly TimeSpan Retention = TimeSpan.FromMinutes(2);

    TaskCompletionSource? _nextCommit;

    public HubLogGrain()
    {
        On<HubLogAppend>(append => Append(append.Data));
        On<HubLogPost>(post => { Append(post.Data); });
        On<HubLogTrim>(_ =>
        {
            var hasMore = Trim();
            if (Entries.Count > 0) RemindToTrim(hasMore ? TimeSpan.Zero : Retention / 2);
        });
        OnRead<HubLogRead>(ReadAsync);
    }

    DurableList<HubLogEntry> Entries => GetList<HubLogEntry>("entries");

    HubLogPosition Trimmed => State.Trimmed ?? new();

    HubLogPosition Last => State.Last ?? new();

    internal override void OnCommitted() => Interlocked.Exchange(ref _nextCommit, null)?.SetResult();

    static int SizeOf(HubLogEntry entry) => entry.Data.Length + OverheadBytes;

    HubLogPosition Append(ByteString data)
    {
        if (data.Length > MaxEntryBytes) throw new ArgumentException($"data has {data.Length} bytes; the limit is {MaxEntryBytes}");
        var entry = new HubLogEntry { Data = data, Epoch = Epoch.ToString(), TimeMs = Now.ToUnixTimeMilliseconds() };
        Entries.Add(entry);
        State.Bytes += SizeOf(entry);
        State.Last = new HubLogPosition { Index = Last.Index + 1, Epoch = entry.Epoch };
        if (Entries.Count == 1) RemindToTrim(Retention);
        if (State.Bytes > RetainedBytes) Trim();
        return Last;
    }

    void RemindToTrim(TimeSpan after) => Remind("trim", after, new HubLogTrim());

    /// <summary>Removes the entries that have expired or exceed the retained size, and returns whether more of them may remain.</summary>
    bool Trim()
    {
        var (expiredMs, lowestBytes) = ((Now - Retention).ToUnixTimeMilliseconds(), State.Bytes - TrimmedBytesPerTurn);
        while (Entries is [var oldest, ..] && (State.Bytes > RetainedBytes || oldest.TimeMs <= expiredMs))
        {
            if (State.Bytes <= lowestBytes) return true;
            Entries.RemoveAt(0);
            State.Bytes -= SizeOf(oldest);
            State.Trimmed = new HubLogPosition { Index = Trimmed.Index + 1, Epoch = oldest.Epoch };
        }

        return false;
    }

    async Task<IMessage> ReadAsync(HubLogRead read, CancellationToken ct)
    {
        if (read.After is not { } after) return new HubLogPage { End = Last };

        // The reader registers before it checks the newest committed state, so that it cannot miss a commit in between.
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var nextCommit = Interlocked.CompareExchange(ref _nextCommit, created, null) ?? created;
        if (after.Equals(HubLogState.Parser.ParseFrom(Applied).Last ?? new()))
        {
            await nextCommit.Task.WaitAsync(Turn.Current!.AttemptTime / 2, Client!.Time, ct)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return new HubLogPage { End = after }; // This turn sees the entries as of its start, so the next read returns the new ones.
        }

        return ContinuesFrom(after) ? PageAfter(after) : new HubLogPage { End = Last, HasGap = true };
    }

    bool ContinuesFrom(HubLogPosition position) => position.Index > Trimmed.Index && position.Index <= Last.Index
        ? Entries[(int)(position.Index - Trimmed.Index) - 1].Epoch == position.Epoch
        : position.Equals(Trimmed);

    HubLogPage PageAfter(HubLogPosition position)
    {
        var (page, bytes) = (new HubLogPage { End = position.Clone() }, 0);
        while (page.End.Index < Last.Index)
        {
            var entry = Entries[(int)(page.End.Index - Trimmed.Index)];
            bytes += SizeOf(entry);
            if (bytes > MaxEntryBytes + OverheadBytes) break;
            page.Entries.Add(entry.Data);
            (page.End.Index, page.End.Epoch) = (page.End.Index + 1, entry.Epoch);
        }

        return page;
    }
}

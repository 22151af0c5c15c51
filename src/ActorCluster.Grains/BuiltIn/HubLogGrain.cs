using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>
/// The built-in kind <c>signalr</c>: a short log of opaque entries, which all servers of a hub append to and read. It stores nothing about its
/// readers, so a slow or dead server costs nothing. A position includes the epoch that wrote it, so a reader detects a log that a restore has
/// rewound.
/// </summary>
sealed class HubLogGrain : ReplicatedGrain<HubLogState>
{
    public const string KindName = "signalr";

    const int MaxEntryBytes = 768 * 1024;

    /// <summary>The size that an entry counts for in addition to its data. It bounds the number of entries.</summary>
    const int OverheadBytes = 512;

    readonly Log _log;

    public HubLogGrain()
    {
        _log = new Log(this);
        On<HubLogAppend>(append => Append(append.Data));
        On<HubLogPost>(post => { Append(post.Data); });
        On<HubLogTrim>(_ => _log.OnReminder());
        OnRead<HubLogRead>(ReadAsync);
    }

    HubLogPosition Trimmed => State.Trimmed ?? new();

    HubLogPosition Last => State.Last ?? new();

    HubLogPosition Append(ByteString data)
    {
        if (data.Length > MaxEntryBytes) throw new ArgumentException($"data has {data.Length} bytes; the limit is {MaxEntryBytes}");
        var entry = new HubLogEntry { Data = data, Epoch = Epoch.ToString(), TimeMs = Now.ToUnixTimeMilliseconds() };
        _log.Append(entry);
        State.Last = new HubLogPosition { Index = Last.Index + 1, Epoch = entry.Epoch };
        _log.Trim();
        return Last;
    }

    async Task<IMessage> ReadAsync(HubLogRead read, CancellationToken ct)
    {
        if (read.After is not { } after) return new HubLogPage { End = Last };

        // This turn sees the entries as of its start, so the next read returns the new ones.
        if (await Commits.WaitAsync(() => after.Equals(HubLogState.Parser.ParseFrom(Applied).Last ?? new()), ct))
            return new HubLogPage { End = after };
        return ContinuesFrom(after) ? PageAfter(after) : new HubLogPage { End = Last, HasGap = true };
    }

    bool ContinuesFrom(HubLogPosition position) => position.Index > Trimmed.Index && position.Index <= Last.Index
        ? _log[(int)(position.Index - Trimmed.Index) - 1].Epoch == position.Epoch
        : position.Equals(Trimmed);

    HubLogPage PageAfter(HubLogPosition position)
    {
        var entries = _log.Page(_log.From((int)(position.Index - Trimmed.Index)), MaxEntryBytes + OverheadBytes);
        var end = entries is [.., var last] ? new HubLogPosition { Index = position.Index + (ulong)entries.Count, Epoch = last.Epoch } : position;
        return new HubLogPage { Entries = { entries.Select(entry => entry.Data) }, End = end };
    }

    sealed class Log(HubLogGrain hub) : DurableLog<HubLogEntry>(hub, new HubLogTrim())
    {
        readonly HubLogGrain _hub = hub;

        protected override long Bytes { get => _hub.State.Bytes; set => _hub.State.Bytes = value; }

        protected override LogRetention Retention => new(TimeSpan.FromMinutes(2), 32 * 1024 * 1024, TrimmedBytesPerTurn: 1024 * 1024);

        protected override int SizeOf(HubLogEntry entry) => entry.Data.Length + OverheadBytes;

        protected override long TimeMsOf(HubLogEntry entry) => entry.TimeMs;

        protected override void OnRemoved(HubLogEntry entry) =>
            _hub.State.Trimmed = new HubLogPosition { Index = _hub.Trimmed.Index + 1, Epoch = entry.Epoch };
    }
}

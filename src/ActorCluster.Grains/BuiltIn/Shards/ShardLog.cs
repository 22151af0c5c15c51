using System.Globalization;
using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>The events of a shard, with an index by key. Invariant: no event that a subscription needs is removed.</summary>
sealed class ShardLog(TopicShardGrain shard) : DurableLog<TopicEvent>(shard, new TopicTrim())
{
    const int IndexDigits = 16;

    /// <summary>So many of the smallest events exceed the bytes that one turn erases.</summary>
    const int ErasedPerTurn = 1024;

    readonly TopicShardGrain _shard = shard;
    readonly DurableDictionary<string, bool> _byKey = new(shard, "by-key");
    readonly TrimmedKeys _trimmed = new(shard);

    public ulong FirstIndex => State.TrimmedIndex + 1;

    public ulong NextIndex => FirstIndex + (ulong)Count;

    protected override long Bytes { get => State.Bytes; set => State.Bytes = value; }

    protected override LogRetention Retention => new(
        TimeSpan.FromMilliseconds((double)State.Settings.RetentionMs), RetainedBytes, TopicShards.AppendBytes * 3 / 2);

    /// <summary>Handled events must not fill a node. It always retains enough for the readers that keep up.</summary>
    long RetainedBytes => _shard.Nodes.IsMemoryShort ? 2 * TopicShards.AppendBytes : State.Settings.MaxShardBytes / 2;

    TopicShardState State => _shard.Data;

    public TopicEvent At(ulong index) => this[(int)(index - FirstIndex)];

    /// <summary>Assigns an event its position and time, and appends it.</summary>
    public void Add(TopicEvent published)
    {
        State.LastPosition = Math.Max(State.LastPosition, _shard.PositionFloor) + 1;
        State.LastMs = Math.Max(State.LastMs, (ulong)_shard.Now.ToUnixTimeMilliseconds());
        _byKey.Add(RowOf(published.Key, NextIndex), true);
        Append(new TopicEvent(published) { Position = State.LastPosition, TimeMs = State.LastMs });
    }

    /// <summary>Returns the indexes of a key's events, from one index to before another.</summary>
    public IEnumerable<ulong> IndexesOf(string key, ulong from, ulong to) => from >= to
        ? []
        : _byKey.Range(RowOf(key, from), RowOf(key, to))
            .Select(row => ulong.Parse(row.Key.AsSpan()[^IndexDigits..], NumberStyles.HexNumber, CultureInfo.InvariantCulture));

    /// <summary>Returns one page for a reader.</summary>
    public TopicEvents Read(TopicWait wait)
    {
        var isResuming = wait.Key.Length > 0 && wait.From > 0 && wait.From <= State.TrimmedPosition;
        var lastTrimmed = isResuming ? _trimmed.LastOf(wait.Key) : State.TrimmedPosition;
        var page = new TopicEvents { FirstPosition = lastTrimmed + 1, NextPosition = State.LastPosition + 1 };
        if (wait.From < page.FirstPosition || wait.From > State.LastPosition) return page;
        var offset = Find(e => e.Position >= wait.From);
        var events = wait.Key.Length == 0 ? From(offset) : IndexesOf(wait.Key, FirstIndex + (ulong)offset, NextIndex).Select(At);
        page.Events.Add(Page(events, GrainLimits.TopicBytesPerTurn));
        if (page.Events is [.., var last]) page.NextPosition = last.Position + 1;
        foreach (var erased in page.Events.Where(e => e.IsErased).ToList()) page.Events.Remove(erased);
        return page;
    }

    /// <summary>Erases as many events of a key as one turn can. They keep their places, so that no index, position or cursor changes.</summary>
    public TopicErased Erase(TopicErase erase)
    {
        var (result, bytes) = (new TopicErased(), 0);
        foreach (var index in IndexesOf(erase.Key, Math.Max(erase.From, FirstIndex), NextIndex).Take(ErasedPerTurn).ToList())
        {
            result.Next = index + 1;
            var stored = At(index);
            if (!stored.IsErased)
            {
                result.Events++;
                if (!erase.DryRun) this[(int)(index - FirstIndex)] = ErasureRules.Erase(stored);
            }

            if ((bytes += SizeOf(stored)) >= TopicShards.AppendBytes) return result;
        }

        return new TopicErased { Events = result.Events };
    }

    protected override int SizeOf(TopicEvent entry) => TopicShards.SizeOf(entry);

    protected override long TimeMsOf(TopicEvent entry) => (long)entry.TimeMs;

    protected override long CountRemovable() => (long)(_shard.Subscriptions.Select(s => s.FirstNeeded).Append(NextIndex).Min() - FirstIndex);

    protected override void OnRemoved(TopicEvent entry)
    {
        _byKey.Remove(RowOf(entry.Key, ++State.TrimmedIndex));
        _trimmed.Add(entry);
        State.TrimmedPosition = entry.Position;
        State.TrimmedMs = entry.TimeMs;
    }

    /// <summary>The length comes first, so that the rows of a key are adjacent even if another key begins with it.</summary>
    static string RowOf(string key, ulong index) => string.Create(CultureInfo.InvariantCulture, $"{key.Length:x3}{key}{index:x16}");
}

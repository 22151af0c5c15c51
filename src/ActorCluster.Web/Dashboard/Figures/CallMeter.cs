using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorCluster.Protocol.Figures;

namespace ActorCluster.Web.Dashboard.Figures;

/// <summary>
/// Counts requests and grain calls from this process's meters on demand. Counting starts with the first poll and stops some time after the last one.
/// </summary>
sealed class CallMeter : IDisposable
{
    /// <summary>How long counting continues after the last poll.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(15);

    readonly TimeProvider _time;
    readonly ITimer _end;
    readonly Lock _gate = new();
    Counts? _counts;

    public CallMeter(TimeProvider time)
    {
        _time = time;
        _end = time.CreateTimer(static meter => ((CallMeter)meter!).Stop(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Gets a value that indicates whether counting is active.</summary>
    public bool IsCounting
    {
        get
        {
            lock (_gate) return _counts is not null;
        }
    }

    public void AddTo(NodeFigures figures)
    {
        lock (_gate)
        {
            _counts ??= new Counts((ulong)_time.GetUtcNow().ToUnixTimeMilliseconds());
            _end.Change(IdleTimeout, Timeout.InfiniteTimeSpan);
            _counts.AddTo(figures);
        }
    }

    public void Dispose()
    {
        _end.Dispose();
        Stop();
    }

    void Stop()
    {
        lock (_gate)
        {
            _counts?.Dispose();
            _counts = null;
        }
    }

    /// <summary>The counts of one measurement period. Measurements can arrive on any thread.</summary>
    sealed class Counts : IDisposable
    {
        readonly MeterListener _listener = new();
        readonly ulong _since;
        readonly long[] _reads = new long[TimeBuckets.Count];
        readonly long[] _writes = new long[TimeBuckets.Count];
        readonly long[] _calls = new long[TimeBuckets.Count];
        readonly ConcurrentDictionary<string, Kind> _kinds = new(StringComparer.Ordinal);

        public Counts(ulong since)
        {
            _since = since;
            _listener.InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Name is "actorcluster.keyspace.request.duration" or "actorcluster.grains.call.duration"
                    or "actorcluster.grains.call.failures" or "actorcluster.grains.activations")
                    listener.EnableMeasurementEvents(instrument);
            };
            _listener.SetMeasurementEventCallback<double>((instrument, seconds, tags, _) => Took(instrument, seconds, tags));
            _listener.SetMeasurementEventCallback<long>((_, failures, tags, _) => Failed(failures, tags));
            _listener.SetMeasurementEventCallback<int>((_, loaded, tags, _) => KindOf(tags).Loaded = loaded);
            _listener.Start();
        }

        public void Dispose() => _listener.Dispose();

        public void AddTo(NodeFigures figures)
        {
            _listener.RecordObservableInstruments();
            figures.MeasuringSince = _since;
            Add(figures.Reads, _reads);
            Add(figures.Writes, _writes);
            Add(figures.Calls, _calls);
            foreach (var (name, kind) in _kinds)
                figures.Kinds.Add(new KindFigures
                {
                    Kind = name,
                    Loaded = (ulong)kind.Loaded,
                    Calls = (ulong)Volatile.Read(ref kind.Calls),
                    Failures = (ulong)Volatile.Read(ref kind.Failures),
                });
        }

        static void Add(Google.Protobuf.Collections.RepeatedField<ulong> to, long[] counts)
        {
            for (var i = 0; i < counts.Length; i++) to.Add((ulong)Volatile.Read(ref counts[i]));
        }

        void Took(Instrument instrument, double seconds, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var isOfGrain = instrument.Name[13] == 'g'; // after "actorcluster."
            if (isOfGrain) Interlocked.Increment(ref KindOf(tags).Calls);
            var counts = isOfGrain ? _calls : ValueOf(tags, "operation") is "write" ? _writes : _reads;
            Interlocked.Increment(ref counts[TimeBuckets.Of(seconds)]);
        }

        void Failed(long failures, ReadOnlySpan<KeyValuePair<string, object?>> tags) => Interlocked.Add(ref KindOf(tags).Failures, failures);

        Kind KindOf(ReadOnlySpan<KeyValuePair<string, object?>> tags) => _kinds.GetOrAdd(ValueOf(tags, "kind") ?? "", static _ => new Kind());

        static string? ValueOf(ReadOnlySpan<KeyValuePair<string, object?>> tags, string name)
        {
            foreach (var tag in tags)
                if (tag.Key == name) return tag.Value as string;
            return null;
        }

        sealed class Kind
        {
            public long Calls;
            public long Failures;

            public int Loaded { get; set; }
        }
    }
}

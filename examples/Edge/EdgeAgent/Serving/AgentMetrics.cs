using System.Collections.Concurrent;
using System.Globalization;
using System.Text;

namespace EdgeAgent.Serving;

/// <summary>The metrics that /metrics exposes in the Prometheus text format.</summary>
public sealed class AgentMetrics
{
    static readonly double[] Bounds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    readonly ConcurrentDictionary<string, Latency> _latencies = new(StringComparer.Ordinal);
    readonly ConcurrentDictionary<(string FunctionId, int Code), long> _errors = new();
    long _cacheHits;
    long _cacheMisses;
    readonly Duration _downloads = new();
    readonly Duration _syncs = new();
    long _failedSyncs;
    long _rollbacks;

    /// <param name="functionId">A function that the node knows, which bounds the number of series.</param>
    /// <param name="code">The status code that the agent or the function returned.</param>
    /// <param name="took">The time from the start of request handling to the response.</param>
    public void Invoked(string functionId, int code, TimeSpan took)
    {
        _latencies.GetOrAdd(functionId, _ => new Latency()).Add(took.TotalSeconds);
        if (code >= 500 || code == StatusCodes.Status429TooManyRequests) _errors.AddOrUpdate((functionId, code), 1, (_, n) => n + 1);
    }

    /// <summary>Records a hit or miss in the on-disk module cache.</summary>
    public void LookedUp(bool isHit) => Interlocked.Increment(ref isHit ? ref _cacheHits : ref _cacheMisses);

    public void Downloaded(TimeSpan took) => _downloads.Add(took);

    public void Synced(bool isSuccess, TimeSpan took)
    {
        _syncs.Add(took);
        if (!isSuccess) Interlocked.Increment(ref _failedSyncs);
    }

    public void RolledBack() => Interlocked.Increment(ref _rollbacks);

    public string ToText(int instances)
    {
        var text = new StringBuilder();
        var latencies = _latencies.OrderBy(l => l.Key, StringComparer.Ordinal).ToList();
        Write(text, "wasm_invoke_count_total", "counter", latencies.Select(l => ($"function_id=\"{l.Key}\"", (double)l.Value.Count)));
        var errors = _errors.OrderBy(e => e.Key).Select(e => ($"function_id=\"{e.Key.FunctionId}\",code=\"{e.Key.Code}\"", (double)e.Value));
        Write(text, "wasm_invoke_errors_total", "counter", errors);
        text.Append("# TYPE wasm_invoke_latency_seconds histogram\n");
        foreach (var (functionId, latency) in latencies) latency.Write(text, functionId);
        WriteOne(text, "wasm_cache_hits_total", "counter", Interlocked.Read(ref _cacheHits));
        WriteOne(text, "wasm_cache_misses_total", "counter", Interlocked.Read(ref _cacheMisses));
        WriteOne(text, "wasm_hot_instances", "gauge", instances);
        _downloads.Write(text, "wasm_download_seconds");
        _syncs.Write(text, "edge_sync_seconds");
        WriteOne(text, "edge_sync_failures_total", "counter", Interlocked.Read(ref _failedSyncs));
        WriteOne(text, "edge_rollbacks_total", "counter", Interlocked.Read(ref _rollbacks));
        return text.ToString();
    }

    static void WriteOne(StringBuilder text, string name, string type, double value) => Write(text, name, type, [("", value)]);

    static void Write(StringBuilder text, string name, string type, IEnumerable<(string Labels, double Value)> series)
    {
        text.Append(CultureInfo.InvariantCulture, $"# TYPE {name} {type}\n");
        foreach (var (labels, value) in series)
            text.Append(name).Append(labels.Length > 0 ? $"{{{labels}}}" : "").Append(CultureInfo.InvariantCulture, $" {value}\n");
    }

    /// <summary>A count of events and their total duration.</summary>
    sealed class Duration
    {
        readonly Lock _gate = new();
        long _count;
        double _seconds;

        public void Add(TimeSpan took)
        {
            lock (_gate) (_count, _seconds) = (_count + 1, _seconds + took.TotalSeconds);
        }

        public void Write(StringBuilder text, string name)
        {
            lock (_gate) text.Append(CultureInfo.InvariantCulture, $"# TYPE {name} summary\n{name}_sum {_seconds}\n{name}_count {_count}\n");
        }
    }

    sealed class Latency
    {
        readonly long[] _buckets = new long[Bounds.Length + 1];
        double _sum;

        public long Count
        {
            get
            {
                lock (_buckets) return _buckets.Sum();
            }
        }

        public void Add(double seconds)
        {
            var bucket = Array.FindIndex(Bounds, bound => seconds <= bound);
            lock (_buckets)
            {
                _buckets[bucket < 0 ? Bounds.Length : bucket]++;
                _sum += seconds;
            }
        }

        public void Write(StringBuilder text, string functionId)
        {
            lock (_buckets)
            {
                var below = 0L;
                for (var i = 0; i < _buckets.Length; i++)
                {
                    var bound = i < Bounds.Length ? Bounds[i].ToString(CultureInfo.InvariantCulture) : "+Inf";
                    below += _buckets[i];
                    text.Append($"wasm_invoke_latency_seconds_bucket{{function_id=\"{functionId}\",le=\"{bound}\"}} ").Append(below).Append('\n');
                }

                text.Append(CultureInfo.InvariantCulture, $"wasm_invoke_latency_seconds_sum{{function_id=\"{functionId}\"}} {_sum}\n");
                text.Append(CultureInfo.InvariantCulture, $"wasm_invoke_latency_seconds_count{{function_id=\"{functionId}\"}} {below}\n");
            }
        }
    }
}

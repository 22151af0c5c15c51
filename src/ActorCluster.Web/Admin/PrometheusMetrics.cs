using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using ActorCluster.Protocol;

namespace ActorCluster.Web.Admin;

/// <summary>
/// Collects this process's metrics and writes them in the Prometheus text format. By default it listens to the ActorCluster and Proto.Actor meters.
/// </summary>
public sealed partial class PrometheusMetrics : IDisposable
{
    /// <summary>The content type of the text that <see cref="Write"/> returns.</summary>
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>
    /// The maximum number of label sets per metric. Measurements beyond it are counted in <c>actorcluster_metrics_dropped_total</c>.
    /// </summary>
    public const int MaxSeries = WebLimits.SeriesPerMetric;

    static readonly double[] Buckets = DurationBuckets.Bounds;

    readonly MeterListener _listener = new();
    readonly Lock _gate = new();

    /// <summary>
    /// Serializes readers. Code that records measurements never takes it, because gauges are read under it and may wait for that code.
    /// </summary>
    readonly Lock _reading = new();
    readonly SortedDictionary<string, Metric> _metrics = new(StringComparer.Ordinal);
    long _dropped;

    /// <summary>Starts collecting from the ActorCluster and Proto.Actor meters.</summary>
    public PrometheusMetrics()
        : this(["ActorCluster.", "Proto."])
    {
    }

    /// <summary>Starts collecting from the given meters.</summary>
    /// <param name="meters">The name prefixes of the meters to listen to.</param>
    public PrometheusMetrics(IReadOnlyList<string> meters)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (meters.Any(m => instrument.Meter.Name.StartsWith(m, StringComparison.Ordinal)))
                listener.EnableMeasurementEvents(instrument, MetricOf(instrument));
        };
        Listen<byte>(static v => v);
        Listen<short>(static v => v);
        Listen<int>(static v => v);
        Listen<long>(static v => v);
        Listen<float>(static v => v);
        Listen<double>(static v => v);
        Listen<decimal>(static v => (double)v);
        _listener.Start();
    }

    internal ILogger? Logger { get; init; }

    /// <summary>Stops collecting metrics.</summary>
    public void Dispose() => _listener.Dispose();

    /// <summary>Returns the current values of all metrics.</summary>
    public string Write()
    {
        lock (_reading)
        {
            // New observations replace the previous ones, so that a series that no longer exists disappears.
            lock (_gate)
                foreach (var metric in _metrics.Values.Where(m => m.IsObserved)) metric.Series.Clear();
            ReadGauges();
            var text = new StringBuilder();
            lock (_gate)
            {
                foreach (var (name, metric) in _metrics) metric.WriteTo(text, name);
                text.Append("# TYPE actorcluster_metrics_dropped_total counter\n").Append(
                    CultureInfo.InvariantCulture,
                    $"actorcluster_metrics_dropped_total {_dropped}\n");
            }

            return text.ToString();
        }
    }

    /// <summary>The listener reads all gauges before it throws, so a broken one costs only its own series.</summary>
    void ReadGauges()
    {
        try
        {
            _listener.RecordObservableInstruments();
        }
        catch (AggregateException e)
        {
            lock (_gate) _dropped += e.InnerExceptions.Count;
            if (Logger is not null) LogGaugeFailed(Logger, e);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "A gauge has thrown an exception, so /metrics omits it")]
    static partial void LogGaugeFailed(ILogger logger, Exception error);

    void Listen<T>(Func<T, double> number) where T : struct => _listener.SetMeasurementEventCallback<T>((instrument, value, tags, state) =>
    {
        // A gauge has no state if it is read while it is being created or disposed, as happens when a node starts or stops.
        if (state is not Metric metric) return;
        // The series is cached by its tags, so that frequent measurements format their labels only once.
        var isCacheable = !metric.IsObserved && instrument.Meter.Tags is null && TagsComparer.CanKeep(tags);
        if (isCacheable)
        {
            lock (_gate)
            {
                if (metric.SeriesByTags.GetAlternateLookup<ReadOnlySpan<KeyValuePair<string, object?>>>().TryGetValue(tags, out var known))
                {
                    metric.Add(known, number(value));
                    return;
                }
            }
        }

        var labels = Labels(instrument.Meter.Tags, tags);
        lock (_gate)
        {
            if (!metric.Series.TryGetValue(labels, out var series))
            {
                if (metric.Series.Count >= MaxSeries)
                {
                    _dropped++;
                    return;
                }

                metric.Series[labels] = series = new Series();
                metric.Silent.Remove(Labels(instrument.Meter.Tags, []));
            }

            metric.Add(series, number(value));
            if (isCacheable && metric.SeriesByTags.Count < MaxSeries) metric.SeriesByTags[tags.ToArray()] = series;
        }
    });

    Metric MetricOf(Instrument instrument)
    {
        var type = instrument.GetType().GetGenericTypeDefinition();
        var kind = type == typeof(Histogram<>) ? "histogram" : type == typeof(Counter<>) || type == typeof(ObservableCounter<>) ? "counter" : "gauge";
        var name = Name(instrument, kind);
        lock (_gate)
        {
            if (!_metrics.TryGetValue(name, out var metric))
                _metrics[name] = metric = new Metric(
                    kind, instrument.Description ?? "", instrument.IsObservable, IsSum: type == typeof(UpDownCounter<>));
            if (kind != "gauge" && !instrument.IsObservable) metric.Silent.Add(Labels(instrument.Meter.Tags, []));
            return metric;
        }
    }

    /// <summary>Builds a name as OpenTelemetry does for Prometheus: underscores, the unit, and _total for counters.</summary>
    static string Name(Instrument instrument, string kind)
    {
        var name = new StringBuilder();
        foreach (var c in instrument.Name) name.Append(char.IsAsciiLetterOrDigit(c) ? c : '_');
        var unit = instrument.Unit switch { "s" => "_seconds", "ms" => "_milliseconds", "By" => "_bytes", _ => "" };
        if (!name.ToString().EndsWith(unit, StringComparison.Ordinal)) name.Append(unit);
        if (kind == "counter") name.Append("_total");
        return name.ToString();
    }

    static string Labels(IEnumerable<KeyValuePair<string, object?>>? ofMeter, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var text = new StringBuilder();
        foreach (var tag in ofMeter ?? []) Add(text, tag);
        foreach (var tag in tags) Add(text, tag);
        return text.ToString();

        static void Add(StringBuilder text, KeyValuePair<string, object?> tag)
        {
            if (text.Length > 0) text.Append(',');
            foreach (var c in tag.Key) text.Append(char.IsAsciiLetterOrDigit(c) ? c : '_');
            text.Append("=\"");
            foreach (var c in Convert.ToString(tag.Value, CultureInfo.InvariantCulture) ?? "")
            {
                if (c == '\n') text.Append("\\n");
                else if (c is '"' or '\\') text.Append('\\').Append(c);
                else text.Append(c);
            }

            text.Append('"');
        }
    }

    sealed class Series
    {
        public double Value { get; set; }

        /// <summary>Gets or sets a histogram's non-cumulative bucket counts. The last element counts values above all buckets.</summary>
        public long[]? Counts { get; set; }
    }

    sealed record Metric(string Kind, string Help, bool IsObserved, bool IsSum)
    {
        public SortedDictionary<string, Series> Series { get; } = new(StringComparer.Ordinal);

        /// <summary>Gets the cache of series by measurement tags.</summary>
        public Dictionary<KeyValuePair<string, object?>[], Series> SeriesByTags { get; } = new(new TagsComparer());

        /// <summary>
        /// Gets the labels of the meters that have recorded nothing yet. They are reported as 0, because a query for an increase would otherwise miss
        /// the first event.
        /// </summary>
        public SortedSet<string> Silent { get; } = new(StringComparer.Ordinal);

        public void Add(Series series, double value)
        {
            var isLast = IsObserved || (Kind == "gauge" && !IsSum);
            series.Value = isLast ? value : series.Value + value;
            if (Kind != "histogram") return;
            var bucket = 0;
            while (bucket < Buckets.Length && value > Buckets[bucket]) bucket++;
            (series.Counts ??= new long[Buckets.Length + 1])[bucket]++;
        }

        public void WriteTo(StringBuilder text, string name)
        {
            if (Series.Count + Silent.Count == 0) return;
            if (Help.Length > 0) text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {Help}\n");
            text.Append(CultureInfo.InvariantCulture, $"# TYPE {name} {Kind}\n");
            foreach (var labels in Silent) WriteTo(text, name, labels, new Series());
            foreach (var (labels, series) in Series) WriteTo(text, name, labels, series);
        }

        void WriteTo(StringBuilder text, string name, string labels, Series series)
        {
            if (Kind != "histogram")
            {
                Line(text, name, labels, series.Value);
                return;
            }

            long sum = 0;
            for (var i = 0; i <= Buckets.Length; i++)
            {
                var bound = i < Buckets.Length ? Buckets[i].ToString(CultureInfo.InvariantCulture) : "+Inf";
                Line(text, name + "_bucket", $"{labels}{(labels.Length > 0 ? "," : "")}le=\"{bound}\"", sum += series.Counts?[i] ?? 0);
            }

            Line(text, name + "_sum", labels, series.Value);
            Line(text, name + "_count", labels, sum);
        }

        static void Line(StringBuilder text, string name, string labels, double value)
        {
            text.Append(name);
            if (labels.Length > 0) text.Append('{').Append(labels).Append('}');
            text.Append(' ').Append(value.ToString(CultureInfo.InvariantCulture)).Append('\n');
        }
    }
}

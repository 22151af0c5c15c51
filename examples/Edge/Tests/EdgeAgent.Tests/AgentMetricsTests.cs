using System.Globalization;
using EdgeAgent.Serving;
using FsCheck.Fluent;

namespace EdgeAgent.Tests;

public sealed class AgentMetricsTests
{
    /// <summary>Tests the metrics property of the edge runner.</summary>
    [Fact]
    public void Each_call_is_counted_once_under_its_function_its_outcome_and_its_time()
    {
        var call =
            from function in Gen.Elements("a", "b")
            from code in Gen.Elements(200, 404, 500)
            from milliseconds in Gen.Choose(0, 500)
            select (Function: function, Code: code, Milliseconds: milliseconds);
        Prop.ForAll(call.ListOf().ToArbitrary(), calls =>
        {
            var metrics = new AgentMetrics();
            Parallel.ForEach(calls, c => metrics.Invoked(c.Function, c.Code, TimeSpan.FromMilliseconds(c.Milliseconds)));
            var told = SeriesIn(metrics.ToText(instances: 0));
            var own = calls.Where(c => c.Function == "a").ToList();
            Assert.Equal(own.Count, told.GetValueOrDefault("""wasm_invoke_count_total{function_id="a"}"""));
            Assert.Equal(own.Count(c => c.Code == 500), told.GetValueOrDefault("""wasm_invoke_errors_total{function_id="a",code="500"}"""));
            Assert.Equal(
                own.Count(c => c.Milliseconds <= 250),
                told.GetValueOrDefault("""wasm_invoke_latency_seconds_bucket{function_id="a",le="0.25"}"""));
        }).MustHold();
    }

    static Dictionary<string, double> SeriesIn(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Where(line => line[0] != '#')
        .Select(line => line.Split(' '))
        .ToDictionary(words => words[0], words => double.Parse(words[1], CultureInfo.InvariantCulture));
}

using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Tests;

/// <summary>Tests the suggestion of <c>[ReadOnly]</c> for a stream.</summary>
public sealed class ReadOnlyStreamTests
{
    const string Declarations = """
        using System.Collections.Generic;
        using System.Threading;
        using System.Threading.Channels;
        public interface IFeed : IGrain { IAsyncEnumerable<int> All(CancellationToken ct); }
        public interface IReadFeed : IFeed { [ReadOnly] new IAsyncEnumerable<int> All(CancellationToken ct); }
        public interface IPlain { IAsyncEnumerable<int> All(CancellationToken ct); }
        public class Entry { public int Number { get; set; } public int Use() => Number++; }
        public class Data { public List<int> Items { get; } = []; public Queue<int> Jobs { get; } = []; public List<Entry> Entries { get; } = []; }
        public class Base : Grain<Data>
        {
            protected readonly Channel<int> Pipe = Channel.CreateUnbounded<int>();
            protected readonly TaskCompletionSource Signal = new();
            protected IEnumerable<int> Lazy = [];
            protected DurableList<int> Log => null;
            protected int Reads;
            protected int Next(int n) => Reads++;
        }

        """;

    const string Method = "public async IAsyncEnumerable<int> All(CancellationToken ct)";
    const string Listing = "{ foreach (var n in State.Items) yield return n; }";

    [Theory]
    [InlineData(Method + Listing)]
    [InlineData(Method + "{ for (var i = 0; i < 9; i++) { ct.ThrowIfCancellationRequested(); yield return i; } await Task.CompletedTask; }")]
    [InlineData(Method + "{ foreach (var e in State.Entries.Where(e => e.Number > 0)) yield return new Entry { Number = e.Number }.Number; }")]
    [InlineData(Method + "{ foreach (var n in Log.Range(0, 10)) yield return n.ToString().Length; }")]
    [InlineData("public IAsyncEnumerable<int> All(CancellationToken ct) => State.Items.ToAsyncEnumerable();")]
    [InlineData("async IAsyncEnumerable<int> IFeed.All(CancellationToken ct)" + Listing)]
    public Task A_stream_that_only_lists_data_gets_a_suggestion_that_cannot_fail_the_build(string member) => MisuseBuild.AssertAsync(
        $"{Declarations}class Feed : Base, IFeed {{ {member} }}", "ACTOR081", DiagnosticSeverity.Info, "without [ReadOnly] each item costs a call");

    [Theory]
    [InlineData("{ while (true) yield return await Pipe.Reader.ReadAsync(ct); }")]
    [InlineData("{ await foreach (var n in Pipe.Reader.ReadAllAsync(ct)) yield return n; }")]
    [InlineData("{ for (var i = 0; i < 9; i++) yield return State.Jobs.Dequeue(); }")]
    [InlineData("{ for (var i = 0; i < 9; i++) { await Signal.Task; yield return i; } }")]
    [InlineData("{ while (true) yield return State.Items.Count; }")]
    [InlineData("{ foreach (var n in State.Items) { Reads++; yield return n; } }")]
    [InlineData("{ foreach (var n in State.Items) { Log.Add(n); yield return n; } }")]
    [InlineData("{ foreach (var n in State.Items.Select(Next)) yield return n; }")]
    [InlineData("{ foreach (var e in State.Entries) yield return e.Number = 1; }")]
    [InlineData("{ foreach (var e in State.Entries) yield return e.Use(); }")]
    [InlineData("{ foreach (var n in Lazy) yield return n; }")]
    [InlineData("{ yield return 1; }")]
    public async Task A_stream_that_may_write_consume_or_wait_gets_none(string body) =>
        Assert.Empty(await MisuseBuild.RunAsync($"{Declarations}class Feed : Base, IFeed {{ {Method} {body} }}"));

    [Theory]
    [InlineData("class Feed : Base, IFeed { [ReadOnly] " + Method + Listing + "}")]
    [InlineData("class Feed : Base, IReadFeed {" + Method + Listing + "}")]
    [InlineData("class Feed : Base, IPlain {" + Method + Listing + "}")]
    [InlineData("class Feed : Base, IFeed { public virtual async IAsyncEnumerable<int> All(CancellationToken ct)" + Listing + "}")]
    [InlineData("class Fake : IFeed { Data State = new(); " + Method + Listing + "}")]
    public async Task A_method_that_is_read_only_or_may_not_be_the_handler_gets_none(string source) =>
        Assert.Empty(await MisuseBuild.RunAsync(Declarations + source));
}

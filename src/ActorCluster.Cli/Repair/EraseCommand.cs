using System.CommandLine;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Web.Repair;
using static System.FormattableString;

namespace ActorCluster.Cli.Repair;

/// <summary><c>actorctl erase</c> erases an identity, and prints the receipt.</summary>
sealed class EraseCommand
{
    readonly ActorCtl _ctl;
    readonly Argument<string> _identity = new("identity") { Description = "identity of the grains, ID of the workflows and key of the events" };
    readonly Option<string[]> _kinds = new("--kind") { Description = "a grain kind to erase it from; repeat it for several", HelpName = "KIND" };
    readonly Option<string[]> _workflows = new("--workflow") { Description = "a workflow type to erase it from", HelpName = "TYPE" };
    readonly Option<string[]> _topics = new("--topic") { Description = "a keyed topic to erase it from", HelpName = "TOPIC" };
    readonly Option<bool> _dryRun = new("--dry-run") { Description = "only list what is stored" };
    readonly Option<bool> _now = new("--now") { Description = "rewrite the files now instead of within a day, and wait up to 30 seconds for that" };

    public EraseCommand(ActorCtl ctl)
    {
        _ctl = ctl;
        Root = ctl.Command(
            "erase", "erases an identity from kinds, workflows and keyed topics, and from the nodes' files", RunAsync,
            _identity, _kinds, _workflows, _topics, _dryRun, _now);
    }

    public Command Root { get; }

    static IEnumerable<string> TextOf(ErasureReceiptView receipt)
    {
        yield return receipt.ErasedAt is { } at ? $"Erasure {receipt.Id} at {PointInTime.Format(at)} has removed:" : "A dry run has found:";
        yield return $"  the grains of the kinds: {string.Join(", ", receipt.Kinds.DefaultIfEmpty("(none)"))}";
        yield return Invariant($"  events: {receipt.Events}, subscriptions: {receipt.Subscriptions}, pending messages: {receipt.Messages}, ")
            + Invariant($"dead letters: {receipt.DeadLetters}, stored replies: {receipt.Replies}");
        if (receipt.SentMessages > 0) yield return Invariant($"Messages that the grains have sent are still delivered: {receipt.SentMessages}");
        if (receipt.CleanNodes.Length > 0) yield return $"These nodes have rewritten their files: {string.Join(", ", receipt.CleanNodes)}";
        if (receipt.Remaining.Length > 0) yield return "Copies can remain:";
        foreach (var copy in receipt.Remaining)
            yield return $"  {(copy.Until is { } until ? $"until {PointInTime.Format(until)}" : "no deadline")}: {copy.Description}";
    }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var request = new ErasureRequestView(
            parsed.GetRequiredValue(_identity), parsed.GetValue(_kinds), parsed.GetValue(_workflows), parsed.GetValue(_topics),
            parsed.GetValue(_dryRun), parsed.GetValue(_now));
        var receipt = ErasureReceiptView.Of(await client.Repair.EraseAsync(request.ToRequest(), ct));
        foreach (var line in _ctl.IsJson(parsed) ? DeadLetterText.JsonOf(receipt) : TextOf(receipt))
            await _ctl.Output.WriteLineAsync(Printable.Of(line));
        return ActorCtl.Done;
    }
}

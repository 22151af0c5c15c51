using System.CommandLine;
using ActorCluster.Client;
using static System.FormattableString;

namespace ActorCluster.Cli.Grains;

/// <summary><c>actorctl topics seek</c> moves the offset from which a broker's records are ingested.</summary>
sealed class TopicSeekCommand
{
    readonly ActorCtl _ctl;
    readonly Argument<string> _topic = new("topic") { Description = "name of the keyed topic" };
    readonly Argument<string> _source = new("source") { Description = "name of the source" };
    readonly Argument<ulong> _offset = new("offset") { Description = "offset of the next record to ingest" };
    readonly Option<string?> _incarnation = new("--incarnation") { Description = "the new incarnation of a recreated source", HelpName = "TEXT" };
    readonly Option<uint?> _generation = new("--generation") { Description = "the current generation, to move the offset backward", HelpName = "N" };

    public TopicSeekCommand(ActorCtl ctl)
    {
        _ctl = ctl;
        const string description = "moves a source's offset, which skips records or ingests them again";
        Root = ctl.Command("seek", description, RunAsync, _topic, _source, _offset, _incarnation, _generation);
    }

    public Command Root { get; }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var offset = parsed.GetValue(_offset);
        var previous = await new TopicOperations(client).SeekAsync(
            parsed.GetRequiredValue(_topic),
            parsed.GetRequiredValue(_source),
            offset,
            parsed.GetValue(_incarnation),
            parsed.GetValue(_generation),
            ct);
        return _ctl.Say(parsed, Invariant($"Moved the offset from {previous} to {offset}."));
    }
}

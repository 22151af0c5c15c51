using System.CommandLine;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Indexes;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using static System.FormattableString;

namespace ActorCluster.Cli.Grains;

/// <summary><c>actorctl topics</c> shows the lag and the parked keys of keyed topics, and repairs their subscriptions.</summary>
sealed class TopicCommands
{
    readonly ActorCtl _ctl;
    readonly Argument<string> _topic = new("topic") { Description = "name of the topic, which must be keyed except for show and clear" };
    readonly Argument<string> _kind = new("kind") { Description = "the subscribed grain kind" };
    readonly Argument<string> _key = new("key") { Description = "the parked key" };
    readonly Argument<ulong> _position = new("position") { Description = "position of the parked event" };
    readonly Option<string?> _from = new("--from")
    {
        Description = $"time of the first event (default: the oldest): {PointInTime.Description}",
        HelpName = "TIME",
    };

    public TopicCommands(ActorCtl ctl)
    {
        _ctl = ctl;
        Root = new Command("topics", "keyed topics and their subscriptions")
        {
            ctl.Command("list", "lists the names of the keyed topics", ListAsync),
            ctl.Command("show", "shows a topic's size, the lag of its subscriptions, and its parked keys", ShowAsync, _topic),
            Change(
                "retry", "delivers the event that has parked a key again as a new call, so its handler's earlier effects may repeat",
                "Retrying the event. This is a new call, so the handler's earlier effects may repeat.",
                (topics, topic, kind, parsed, ct) => topics.RetryAsync(topic, kind, parsed.GetRequiredValue(_key), ct), _key),
            Change(
                "skip", "continues after the event that has parked a key", "Skipped the event.",
                (topics, topic, kind, parsed, ct) => topics.SkipAsync(topic, kind, parsed.GetRequiredValue(_key), parsed.GetValue(_position), ct),
                _key, _position),
            Change(
                "rewind", "delivers retained events to a kind again", "Requested the rewind.",
                (topics, topic, kind, parsed, ct) => topics.RewindAsync(topic, kind, FromOf(parsed), ct), _from),
            Change(
                "remove", "deletes a subscription that no node declares any more", "Removed the subscription.",
                (topics, topic, kind, _, ct) => topics.RemoveAsync(topic, kind, ct)),
            new TopicSeekCommand(ctl).Root,
            ctl.Command("clear", "removes the retained events of a topic without keys", ClearAsync, _topic),
        };
    }

    delegate Task Operation(TopicOperations topics, string topic, string kind, ParseResult parsed, CancellationToken ct);

    public Command Root { get; }

    static IEnumerable<string> TextOf(TopicStatus status)
    {
        yield return Invariant($"{status.Topic}: {status.Events} events ({status.Bytes} bytes) in {status.Shards} shards; ")
            + Invariant($"the fullest is {status.FullestShardPercent}% full");
        foreach (var subscription in status.Subscriptions)
        {
            yield return Invariant($"Kind {subscription.Kind}: lag {subscription.Lag}, parked keys {subscription.ParkedKeys}")
                + (subscription.Lag > 0 ? $", behind since {DeadLetterText.At(subscription.OldestMs, TimeZoneInfo.Local)}" : "")
                + (subscription.IsRewinding ? ", a rewind is pending" : "");
            foreach (var parked in status.Parked.Where(parked => parked.Subscription == subscription.Kind))
                yield return Invariant($"  {parked.Key} at position {parked.Position}: {parked.Failure}");
        }
    }

    DateTimeOffset? FromOf(ParseResult parsed)
    {
        if (parsed.GetValue(_from) is not { } text) return null;

        // Unlike the other options, this one was released with .NET's rule that a time without a zone is local.
        if (TimeLiterals.Time(text) is { } time)
        {
            var isLocal = TimeLiterals.LacksZone(text);
            if (isLocal) time = new DateTimeOffset(time.DateTime, TimeZoneInfo.Local.GetUtcOffset(time.DateTime));
            text = PointInTime.Format(time);
            if (isLocal) _ctl.Errors.WriteLine($"{_from.Name} is read as local time: {text}");
        }

        return PointInTime.Parse(text, TimeProvider.System.GetUtcNow(), _from.Name);
    }

    async Task<int> ListAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var names = await new TopicOperations(client).ListAsync(ct);
        return Print(_ctl.IsJson(parsed) ? DeadLetterText.JsonOf(names) : names.DefaultIfEmpty("There are no keyed topics."));
    }

    async Task<int> ShowAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var (topic, topics) = (parsed.GetRequiredValue(_topic), new TopicOperations(client));
        if (!(await topics.ListAsync(ct)).Contains(topic))
            return await ShowPlainAsync(client, topic, "topic or keyed topic", _ctl.IsJson(parsed), ct);
        var status = await topics.GetStatusAsync(topic, ct);
        return Print(_ctl.IsJson(parsed) ? [ProtobufJson.ToText(status)] : TextOf(status));
    }

    /// <summary>It prints what remains, and so fails for a name that no topic without keys has.</summary>
    async Task<int> ClearAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var topic = parsed.GetRequiredValue(_topic);
        await new TopicOperations(client).ClearAsync(topic, ct);
        return await ShowPlainAsync(client, topic, "topic without keys", _ctl.IsJson(parsed), ct);
    }

    async Task<int> ShowPlainAsync(ActorClusterClient client, string topic, string wanted, bool isJson, CancellationToken ct)
    {
        var subscribers = (await GrainTopics.CallAsync<TopicGet, TopicSubscribers>(client, topic, new TopicGet(), ct)).Count;
        var events = await GrainTopics.CallAsync<TopicRead, TopicEvents>(client, topic, new TopicRead(), ct);
        var (firstPosition, lastPosition) = (events.FirstPosition, events.NextPosition - 1);
        if (lastPosition == 0 && subscribers == 0)
        {
            await _ctl.Errors.WriteLineAsync(Printable.Of($"no {wanted} named '{topic}' has an event or a subscriber"));
            return ActorCtl.Failed;
        }

        if (isJson) return Print(DeadLetterText.JsonOf(new { topic, firstPosition, lastPosition, subscribers }));
        var retained = lastPosition < firstPosition ? "no events" : Invariant($"the events at positions {firstPosition} to {lastPosition}");
        return Print([Invariant($"{topic}: a topic without keys that has {subscribers} subscriber(s) and retains {retained}")]);
    }

    Command Change(string name, string description, string done, Operation operation, params Symbol[] parts)
    {
        return _ctl.Command(name, description, RunAsync, [_topic, _kind, .. parts]);

        async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
        {
            await operation(new TopicOperations(client), parsed.GetRequiredValue(_topic), parsed.GetRequiredValue(_kind), parsed, ct);
            return Print([_ctl.IsJson(parsed) ? "{}" : done]);
        }
    }

    int Print(IEnumerable<string> lines)
    {
        foreach (var line in lines) _ctl.Output.WriteLine(Printable.Of(line));
        return ActorCtl.Done;
    }
}

using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Topics;

/// <summary>An event. Its numbers ascend for each origin.</summary>
public sealed record Posting(string Origin, int Number, string Padding = "");

public sealed record Posted(string Key, Posting Posting);

[Grain("poster")]
public interface IPoster : IGrain
{
    Task Post(string key, bool throws = false, int padding = 0);

    [Transaction]
    Task PostInTransaction(string key, bool throws);
}

public sealed class PosterState
{
    public List<Posted> Posted { get; set; } = [];
}

/// <summary>Stores what it publishes, in the same turn.</summary>
public sealed class PosterGrain(KeyedTopic topic) : Grain<PosterState>, IPoster
{
    public Task Post(string key, bool throws = false, int padding = 0)
    {
        var posting = new Posting(Identity, State.Posted.Count);
        State.Posted.Add(new Posted(key, posting));
        Publish(topic, key, posting with { Padding = new string('x', padding) });
        return throws ? throw new InvalidOperationException("The turn fails after it has published.") : Task.CompletedTask;
    }

    public async Task PostInTransaction(string key, bool throws)
    {
        await Post(key);
        await Grains.Poster($"{Identity}-partner").Post(key, throws);
    }
}

public sealed class ViewState
{
    public List<Posting> Postings { get; set; } = [];

    public List<ulong> Positions { get; set; } = [];

    public uint Generation { get; set; }

    public int Batches { get; set; }
}

/// <summary>Stores the events of its key, and starts over after a rewind.</summary>
public sealed class ViewGrain : Grain<ViewState>
{
    public ViewGrain(KeyedTopic topic) => OnEvents<Posting>(topic, Apply);

    /// <param name="topic">The topic.</param>
    /// <param name="afterward">Runs after the state has changed, to delay or fail the turn.</param>
    public ViewGrain(KeyedTopic topic, Func<IReadOnlyList<TopicEvent<Posting>>, Task> afterward) => OnEvents<Posting>(topic, events =>
    {
        Apply(events);
        return afterward(events);
    });

    void Apply(IReadOnlyList<TopicEvent<Posting>> events)
    {
        if (events[0].Generation > State.Generation) State = new ViewState { Generation = events[0].Generation };
        State.Postings.AddRange(events.Select(e => e.Value with { Padding = "" }));
        State.Positions.AddRange(events.Select(e => e.Position));
        State.Batches++;
    }
}

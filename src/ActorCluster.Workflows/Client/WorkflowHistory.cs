using Google.Protobuf;

namespace ActorCluster.Workflows;

/// <summary>Everything that one run of a workflow has recorded.</summary>
public sealed class WorkflowHistory
{
    static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));
    static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithIndentation());

    internal WorkflowHistory(History recorded)
    {
        Recorded = recorded;
        Info = new WorkflowInfo(recorded.Workflow, recorded.Id, recorded.State);
        Entries = [.. recorded.Entries.Select(entry => new WorkflowEntry(entry))];
    }

    /// <summary>Gets the instance as of the last entry.</summary>
    public WorkflowInfo Info { get; }

    /// <summary>Gets the entries, in order.</summary>
    public IReadOnlyList<WorkflowEntry> Entries { get; }

    internal History Recorded { get; }

    /// <summary>Reads the output of <see cref="ToJson"/> or of <c>actorctl workflow history --json</c>.</summary>
    /// <exception cref="InvalidDataException">The text is not a complete history.</exception>
    public static WorkflowHistory Parse(string json)
    {
        try
        {
            var history = Parser.Parse<History>(json);
            if (history.State is not { Entries: > 0 } state) throw new InvalidDataException("The history has no state, or has not started.");
            return history.Entries.Select(entry => entry.Position).SequenceEqual(Enumerable.Range(1, state.Entries))
                ? new WorkflowHistory(history)
                : throw new InvalidDataException($"The history has {history.Entries.Count} entries; expected the positions 1 to {state.Entries}.");
        }
        catch (Exception e) when (e is InvalidJsonException or InvalidProtocolBufferException)
        {
            throw new InvalidDataException($"The text is not a valid history: {e.Message}", e);
        }
    }

    /// <summary>Exports the history for <see cref="WorkflowReplay"/>. It contains all inputs, results and signals.</summary>
    public string ToJson() => Formatter.Format(Recorded);
}

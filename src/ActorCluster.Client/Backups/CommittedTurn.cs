using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Client.Backups;

/// <summary>Applies the prepared turn of a committed transaction to a grain in a backup, as its partition would have.</summary>
static class CommittedTurn
{
    /// <summary>The relative key of the header of a grain's collections.</summary>
    static readonly ByteString HeaderKey = ByteString.CopyFrom(3);

    /// <returns>The grain after the turn, or null if it does not exist then.</returns>
    public static ArchivedGrain? Apply(GrainCommand turn, ArchivedGrain? grain)
    {
        if (turn is { HasState: false, Effects: null }) return grain;
        var effects = turn.Effects ?? new TurnEffects();
        if (effects.DeleteState) return null;
        var state = grain?.State.Clone() ?? new GrainState { Kind = turn.Kind, Identity = turn.Identity };
        if (turn.HasState) (state.State, state.StateVersion, state.IndexValues) = (turn.State, turn.StateVersion, turn.IndexValues);
        ApplyReminders(effects, state);
        return new ArchivedGrain(state, ct => RowsAsync(effects, grain?.ReadRowsAsync(ct) ?? AsyncEnumerable.Empty<CollectionRow>(), ct));
    }

    static void ApplyReminders(TurnEffects effects, GrainState state)
    {
        var reminders = state.Reminders.ToDictionary(reminder => reminder.Name, StringComparer.Ordinal);
        if (effects.Tick is { } tick && reminders.Remove(tick.Name, out var due) && tick.NextDueMs > 0)
            reminders[tick.Name] = new ReminderState(due) { DueMs = tick.NextDueMs, Attempts = null };
        foreach (var change in effects.Reminders)
        {
            reminders.Remove(change.Name);
            if (change.Cancel) continue;
            reminders[change.Name] = new ReminderState
            {
                Name = change.Name,
                DueMs = change.DueMs,
                MessageType = change.MessageType,
                Message = change.Message,
                Schedule = change.Schedule,
                TraceParent = change.TraceParent,
            };
        }

        state.Reminders.Clear();
        state.Reminders.Add(reminders.Values.OrderBy(reminder => reminder.Name, StringComparer.Ordinal));
    }

    static async IAsyncEnumerable<CollectionRow> RowsAsync(
        TurnEffects effects, IAsyncEnumerable<CollectionRow> stored, [EnumeratorCancellation] CancellationToken ct)
    {
        var dropped = effects.Rows.Where(row => row.DropsPrefix).ToList();
        var changes = new Dictionary<ByteString, CollectionRow>();
        foreach (var row in effects.Rows) changes[row.Key] = row;
        if (changes.Count > 0) changes[HeaderKey] = new CollectionRow { Key = HeaderKey, Value = effects.RowsHeader };
        var written = new Queue<CollectionRow>(changes.Values.Where(Exists).OrderBy(row => row.Key.ToByteArray(), ArchiveRecord.KeyOrder));
        await foreach (var row in stored.WithCancellation(ct))
        {
            while (written.TryPeek(out var next) && next.Key.Span.SequenceCompareTo(row.Key.Span) < 0) yield return written.Dequeue();
            if (!changes.ContainsKey(row.Key) && Exists(row)) yield return row;
        }

        foreach (var row in written) yield return row;

        bool Exists(CollectionRow row) => row.HasValue && !dropped.Exists(drop => row.Key.Span.StartsWith(drop.Key.Span));
    }
}

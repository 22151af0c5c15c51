using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>Decides which turns a full partition or node still accepts.</summary>
static class TurnGrowth
{
    /// <summary>A turn that removes rows or consumes a message can also count that in its state. Each of them frees about this much.</summary>
    const int CounterBytes = 128;

    /// <summary>Returns why a turn cannot be applied to a grain, or null. No activation computes such a turn.</summary>
    public static string? CheckLimits(GrainCommand turn, int stateBytes, ReminderSet reminders)
    {
        foreach (var piece in turn.Pieces.AsSpan())
            if ((long)piece.CopyOffset + piece.CopyLength > stateBytes) return $"a piece lies outside the applied state of {stateBytes} bytes";
        if (turn.Appends && (long)stateBytes + turn.State.Length > Limits.MaxValueBytes)
            return $"the state would exceed {Limits.MaxValueBytes} bytes";
        if (turn.Effects is not { Reminders.Count: > 0 } effects || reminders.Count + effects.Reminders.Count <= GrainLimits.RemindersPerGrain)
            return null;
        var isWithin = reminders.After(effects).Count <= Math.Max(reminders.Count, GrainLimits.RemindersPerGrain);
        return isWithin ? null : $"the grain would have more than {GrainLimits.RemindersPerGrain} reminders";
    }

    /// <summary>Returns whether a turn adds no message, reminder or row. A deletion may send its last messages.</summary>
    public static bool AddsNoEffects(GrainCommand turn)
    {
        if (turn.Effects is not { DeleteState: false } effects) return true;

        // A reminder that removes rows may set itself again, to remove the next ones.
        var renewed = effects.Rows.Count > 0 ? effects.Tick?.Name : null;
        return AddsNoMessageOrRow(effects) && effects.Reminders.All(reminder => reminder.Cancel || reminder.Name == renewed);
    }

    /// <summary>Returns whether a turn frees memory whatever the stored state is.</summary>
    public static bool OnlyRemoves(GrainCommand turn) =>
        turn.Effects is { DeleteState: true } || (turn.BaseVersion > 0 && !turn.HasState && AddsNoEffects(turn));

    /// <summary>Returns whether a turn grows a stored grain by no more than it frees.</summary>
    public static bool Fits(GrainCommand turn, in StoredGrain grain, bool consumesMessage)
    {
        if (turn.BaseVersion == 0 || turn.BaseVersion != grain.Version) return false;
        if (!AddsNoEffects(turn))
            return OnlyReplacesReminders(turn.Effects, grain.Reminders) && GrainStatePart.StateAfter(turn, grain).Length < grain.State.Length;
        var freed = consumesMessage || turn.Effects?.Rows.Count > 0 ? CounterBytes : 0;
        return GrainStatePart.StateAfter(turn, grain).Length <= grain.State.Length + freed;
    }

    /// <summary>A grain that expires in stages discards most of its state and sets its reminder for the rest.</summary>
    static bool OnlyReplacesReminders(TurnEffects effects, ReminderSet reminders) => AddsNoMessageOrRow(effects)
        && effects.Reminders.All(change => change.Cancel || change.Message.Length <= reminders.Find(change.Name)?.Message.Length);

    static bool AddsNoMessageOrRow(TurnEffects effects) =>
        effects.Messages.Count == 0 && effects.Rows.All(row => !row.HasValue || CollectionKeys.IsInfo(row.Key));
}

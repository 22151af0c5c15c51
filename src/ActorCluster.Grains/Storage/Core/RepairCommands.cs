using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Converts an operator's command into a turn on the applied state. The turn changes the grain's version, which fences a live activation: it can
/// neither commit nor confirm a read afterward.
/// </summary>
static class RepairCommands
{
    /// <summary>Completes the command, or returns why it is rejected.</summary>
    public static Failure? Complete(GrainCommand command, in StoredGrain grain)
    {
        var repair = command.Repair;
        var name = GrainStatePart.KeyOf(command.Kind, command.Identity);
        if (repair.HasIfVersion && repair.IfVersion != grain.Version)
        {
            var message = $"{name} has version {grain.Version}, not {repair.IfVersion}; inspect it again";
            return new Failure(Failures.NotExecuted(ErrorCode.PreconditionFailed, message)) { KeyVersion = grain.Version };
        }

        if (grain.Version == 0 && !command.HasState) return Failures.NotExecuted(ErrorCode.NotFound, $"nothing is stored for {name}");
        (command.Epoch, command.BaseVersion) = (grain.Epoch.ToMessage(), grain.Version);
        if (repair.ReminderCase == RepairCommand.ReminderOneofCase.None) return null;

        var wanted = repair.HasFire ? repair.Fire : repair.Cancel;
        if (grain.Reminders.Find(wanted) is not { } reminder) return Failures.NotExecuted(ErrorCode.NotFound, $"{name} has no reminder '{wanted}'");
        command.Effects = repair.HasFire ? Fire(command, reminder) : new() { Reminders = { new ReminderChange { Name = wanted, Cancel = true } } };
        return null;
    }

    /// <summary>A repeating reminder counts its period from its due time, so it gets an extra message instead of a new due time.</summary>
    static TurnEffects Fire(GrainCommand command, ReminderState reminder)
    {
        var (kind, identity, repair) = (command.Kind, command.Identity, command.Repair);
        var (type, message) = (reminder.MessageType, reminder.Message);
        var effects = new TurnEffects();
        if (reminder.Schedule is null)
            effects.Reminders.Add(new ReminderChange { Name = reminder.Name, DueMs = repair.NowMs, MessageType = type, Message = message });
        else
            effects.Messages.Add(
                new OutgoingMessage { Partition = repair.Root, Kind = kind, Identity = identity, MessageType = type, Message = message });
        return effects;
    }
}

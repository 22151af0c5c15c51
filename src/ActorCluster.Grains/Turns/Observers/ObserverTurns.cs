using ActorCluster.Calls.Observers;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Observers;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>Provides the operations of a grain's turn on observer references.</summary>
public static class ObserverTurns
{
    /// <summary>
    /// Returns whether the grain's node knows that an observer was deleted, or that its process has stopped or has been silent for 30 seconds. The
    /// node may learn this only from notifying the observer. Outside a turn, the result is false.
    /// </summary>
    public static bool IsGone(this IGrainObserver observer) =>
        observer is ObserverReference reference && Turn.Current?.Grain.Client?.Observers?.IsGone(reference.Id) == true;

    /// <inheritdoc cref="ObserverMethod.TryRecord"/>
    internal static bool TryRecord(ObserverId observer, string method, ByteString arguments)
    {
        if (Turn.Current is not { } turn) throw OutsideGrain(method);
        if (turn.Grain.Client?.Observers is not { } hub) return false;
        using var locked = turn.Grain.LockWork();
        var work = locked.OpenWork(GrainMember.Observer);
        if (work.IsReadOnly) throw new InvalidOperationException($"A read-only method cannot call the observer method {method}. Remove [ReadOnly].");
        // A worker's turn ends before its transaction is decided.
        if (turn.Requests.Transaction is not null && work.Grain.Form == GrainForm.Worker)
            throw new InvalidOperationException($"A stateless worker cannot call the observer method {method} in a transaction. Use another grain.");
        if (arguments.Length > Limits.MaxValueBytes)
            throw new ArgumentException($"The arguments of {method} have {arguments.Length} bytes; the limit is {Limits.MaxValueBytes}.");

        var notification = new ObserverNotification { Observer = observer.Number, Method = method, Arguments = arguments, Kind = work.Grain.Kind };
        var bytes = NotificationQueue.SizeOf(notification);
        var pending = work.Notifications ??= new TurnNotifications();
        if (pending.Bytes + bytes > ObserverLimits.QueueBytes)
            throw new InvalidOperationException($"A turn can send at most {ObserverLimits.QueueBytes} bytes to observers. Use several turns.");
        pending.Add(isCommitted => hub.Send(observer.Process, notification, isCommitted), bytes);
        return true;
    }

    /// <summary>Without a grain, no node can report the call, so the process does.</summary>
    static Exception OutsideGrain(string method)
    {
        var error = ObserverMethod.OutsideTurn(method);
        HandlerLog.NotifiedOutsideGrain(method, error);
        return MisuseExceptions.Mark(error);
    }
}

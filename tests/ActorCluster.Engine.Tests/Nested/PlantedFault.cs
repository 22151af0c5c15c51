using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>A fault in the deduplication of nested calls, which a test must find.</summary>
public enum PlantedFault
{
    NoRecord,
    IdDependsOnRun,
    RecordExpiresImmediately,
    NoSlot,
    RetryIsNewRun,
    DeliveryForgetsLateCalls,
    KeyedRunIsNotFound,
    KeyedRunForgetsLateCalls,
}

static class PlantedFaults
{
    /// <summary>Returns the function that plants a fault in a command.</summary>
    public static Func<ByteString, ByteString> Tamper(this PlantedFault fault) => bytes => Plant(fault, bytes);

    /// <summary>Returns the function that plants a fault in a response, given its request.</summary>
    public static Action<LinkMessage, LinkMessage> TamperResponse(this PlantedFault fault) => (_, response) =>
    {
        if (fault == PlantedFault.RetryIsNewRun) response.GrainReply?.Failure?.StartsOver = true;
        if (fault == PlantedFault.DeliveryForgetsLateCalls) response.GrainReply?.Failure?.LateCalls = ByteString.Empty;
    };

    static ByteString Plant(PlantedFault fault, ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        for (var i = 0; i < command.Shared.Count; i++) command.Shared[i] = Plant(fault, command.Shared[i]);
        if (command.RecordRun is { } record)
        {
            if (fault == PlantedFault.KeyedRunIsNotFound) record.Id += record.Run.Name;
            else if (fault == PlantedFault.KeyedRunForgetsLateCalls) record.Run.LateCalls = ByteString.Empty;
        }

        foreach (var session in command.Calls.Select(call => call.Session).Append(command.Session))
        {
            if (session?.Nested is not { } nested) continue;
            if (fault == PlantedFault.NoRecord) session.Nested = null;
            else if (fault == PlantedFault.IdDependsOnRun) (nested.ParentLow, nested.Slot) = (nested.ParentLow ^ nested.Run, 0);
            else if (fault == PlantedFault.NoSlot) nested.Slot = 0;
            else if (fault == PlantedFault.RecordExpiresImmediately) (session.NestedCapacityKib, nested.MayBeForgotten) = (0, false);
        }

        return command.ToByteString();
    }
}

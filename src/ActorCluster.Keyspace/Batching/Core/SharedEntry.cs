using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Batching;

/// <summary>Writes and reads the log entries that hold several commands (<see cref="PartitionCommand.Shared"/>).</summary>
static class SharedEntry
{
    const byte Tag = (PartitionCommand.SharedFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;

    /// <summary>Combines serialized commands without parsing them. A single command is its own entry.</summary>
    public static ByteString Of(IReadOnlyList<ByteString> commands)
    {
        if (commands.Count == 1) return commands[0];
        var bytes = GC.AllocateUninitializedArray<byte>(commands.Sum(static command => 1 + CodedOutputStream.ComputeBytesSize(command)));
        using var output = new CodedOutputStream(bytes);
        foreach (var command in commands)
        {
            output.WriteRawTag(Tag);
            output.WriteBytes(command);
        }

        output.CheckNoSpaceLeft();
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    public static bool IsShared(ByteString entry) => entry.Span is [Tag, ..];

    /// <summary>Returns the commands of any entry, without copying them.</summary>
    public static List<ReadOnlyMemory<byte>> CommandsOf(ByteString entry)
    {
        if (!IsShared(entry)) return [entry.Memory];
        var commands = new List<ReadOnlyMemory<byte>>(8);
        for (var fields = new WireFields(entry.Span); fields.MoveNext();) commands.Add(entry.Memory[fields.Value]);
        return commands;
    }

    /// <summary>Parses a command. The payload for a part refers to the given bytes, so only the part reads it.</summary>
    public static PartitionCommand Parse(ReadOnlyMemory<byte> bytes)
    {
        if (PartitionCommand.Parser.TryParseWithout(bytes, PartitionCommand.PartFieldNumber, out var command, out var part))
            command.Part = PartOf(part);
        return command;
    }

    static PartCommand PartOf(ReadOnlyMemory<byte> bytes)
    {
        var part = new PartCommand();
        for (var fields = new WireFields(bytes.Span); fields.MoveNext();)
        {
            if (fields.Number == PartCommand.PartFieldNumber) part.Part = Encoding.UTF8.GetString(bytes.Span[fields.Value]);
            else if (fields.Number == PartCommand.PayloadFieldNumber) part.Payload = UnsafeByteOperations.UnsafeWrap(bytes[fields.Value]);
        }

        return part;
    }
}

using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>Parses table commands so that the items of puts stay bytes from the log to their rows.</summary>
static class WriteCommand
{
    /// <param name="payload">A <see cref="TableCommand"/> that a leader has serialized.</param>
    /// <param name="tables">The definitions.</param>
    /// <param name="puts">
    /// For a write to a defined table, the item of each put, whose <see cref="ItemWrite.Put"/> then has only the indexed attributes. Otherwise, null.
    /// </param>
    public static TableCommand Parse(ByteString payload, DefinedTables tables, out List<SizedItem>? puts)
    {
        puts = null;
        if (!TableCommand.Parser.TryParseWithout(payload.Memory, TableCommand.WriteFieldNumber, out var command, out var writes)) return command;
        // The definition of a dropped table has no key.
        if (command.Table is null || tables.Find(command.Table.Id) is not { Key: not null } table)
            return TableCommand.Parser.ParseFrom(payload.Span);

        (command.Write, puts) = (new WriteItems(), new List<SizedItem>(1));
        for (var fields = new WireFields(writes.Span); fields.MoveTo(WriteItems.WritesFieldNumber);)
        {
            var isPut = ItemWrite.Parser.TryParseWithout(writes[fields.Value], ItemWrite.PutFieldNumber, out var write, out var item);
            puts.Add(isPut ? new SizedItem(table, UnsafeByteOperations.UnsafeWrap(item)) : default);
            if (isPut) write.Put = puts[^1].Indexed;
            command.Write.Writes.Add(write);
        }

        return command;
    }
}

using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.TableStore.Transactions;

/// <summary>Validates the items of grain transactions, and converts them to ordinary writes.</summary>
static class GrainTransactionItems
{
    public static Failure? CheckForm(TransactionItem item)
    {
        try
        {
            var isWhole = item.Table is not null && WellFormed.Is(Item.Parser.ParseFrom(item.Key)) && RequestChecks.IsWhole(WriteOf(item));
            return isWhole ? null : RequestChecks.Invalid("an item of the transaction has no table, or a malformed key or value");
        }
        catch (InvalidProtocolBufferException e)
        {
            return RequestChecks.Invalid($"an item of the transaction cannot be parsed: {e.Message}");
        }
    }

    public static Failure? Validate(TablePart part, DefinedTables tables, IEnumerable<TransactionItem> items)
    {
        foreach (var item in items)
        {
            var write = WriteOf(item);
            var key = write.Put ?? write.Key;
            var reads = new ReadTogether { Tables = { item.Table }, Reads = { new TableRead { Key = key } }, OnlyVersions = true };
            var reply = part.Read(new TableRequest { ReadTogether = reads });
            if (reply.Failure is { } failure) return failure;
            if (item.Changes.Count > 0 && tables.CheckWritable(item.Table) is { } migrating) return migrating;
            if (TableKeys.NumberOf(tables.Find(item.Table.Id)!, key) != item.Route) return RequestChecks.Invalid("an item has the wrong route");
            var read = reply.Read.Items[0];
            if (read.LockedBy is not null || (read.Found, read.Version) != (item.Found, item.Version)) return Conflict();
        }

        return null;
    }

    public static (TableDefinition Table, ItemWrite Write)[] WritesOf(DefinedTables tables, IEnumerable<TransactionItem> items) =>
        [.. items.Select(item => (tables.Find(item.Table.Id)!, WriteOf(item)))];

    public static Failure? FailureOf(ItemsWritten written) => written.Items.FirstOrDefault(item => item.Refusal != WriteRefusal.Accepted) switch
    {
        null => null,
        { Refusal: WriteRefusal.Conflict } => Conflict(),
        var rejected => RequestChecks.Invalid(rejected.Message),
    };

    static ItemWrite WriteOf(TransactionItem item) => item switch
    {
        { Changes.Count: 0 } => new ItemWrite { Key = Item.Parser.ParseFrom(item.Key), Check = true },
        { Value.IsEmpty: true } => new ItemWrite { Key = Item.Parser.ParseFrom(item.Key), Delete = true },
        _ => new ItemWrite { Put = Item.Parser.ParseFrom(item.Value) },
    };

    static Failure Conflict() => Failures.NotExecuted(ErrorCode.Conflict, "another request changed or locked a table item of the transaction");
}

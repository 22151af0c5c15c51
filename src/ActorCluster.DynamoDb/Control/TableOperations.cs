using System.Text.Json;
using ActorCluster.DynamoDb.Http;
using ActorCluster.DynamoDb.Shapes;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.DynamoDb.Control;

/// <summary>
/// Creates, describes, updates and deletes tables. Everything except building an index is complete before the response, which nevertheless reports
/// the transitional status as DynamoDB does: CREATING, UPDATING or DELETING.
/// </summary>
sealed class TableOperations(DynamoDbService service)
{
    const int MostListed = 100;

    TableAdmin Admin => service.Admin;

    ulong NowMs => (ulong)service.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public static IEnumerable<Operation> Of(DynamoDbService service)
    {
        var tables = new TableOperations(service);
        return
        [
            new Operation("CreateTable", TableShapes.Create, tables.CreateAsync),
            new Operation("DescribeTable", TableShapes.OneTable, tables.DescribeAsync),
            new Operation("ListTables", TableShapes.List, tables.ListAsync),
            new Operation("UpdateTable", TableShapes.Update, tables.UpdateAsync),
            new Operation("DeleteTable", TableShapes.OneTable, tables.DeleteAsync),
        ];
    }

    public static ApiException NotFound(string table) =>
        ApiException.Modelled("ResourceNotFoundException", $"Requested resource not found: Table: {table} not found");

    async ValueTask<Answer> CreateAsync(JsonElement request)
    {
        var wanted = NewTable.Of(request, NowMs);
        if (await Admin.CreateInLatestFormAsync(wanted, default) is not { } created)
            throw ApiException.Modelled("ResourceInUseException", $"Table already exists: {wanted.Name}");
        return json => new TableDescription(created, [], "CREATING").Write(json, "TableDescription");
    }

    async ValueTask<Answer> DescribeAsync(JsonElement request)
    {
        var table = await LookAsync(request);
        if (table.Entry is { Status: TableStatus.Creating, Settings.Origin: { } origin })
            await service.Tasks.FindAsync(origin.Table.Length > 0 ? TaskKind.Restore : TaskKind.Import, origin.Task);
        return json => new TableDescription(table).Write(json, "Table");
    }

    async ValueTask<Answer> ListAsync(JsonElement request)
    {
        var limit = (int)(request.Whole("Limit") ?? MostListed);
        var found = await service.Tables.ListCatalogAsync(request.Text("ExclusiveStartTableName") ?? "", limit + 1, default);
        return json =>
        {
            json.WriteStartArray("TableNames");
            foreach (var table in found.Take(limit)) json.WriteStringValue(table.Entry.Name);
            json.WriteEndArray();
            if (found.Count > limit) json.WriteString("LastEvaluatedTableName", found[limit - 1].Entry.Name);
        };
    }

    async ValueTask<Answer> UpdateAsync(JsonElement request)
    {
        TableChange.Check(request);
        var before = await LookAsync(request);
        var changed = await Admin.ChangeAsync(before.Entry.Name, entry =>
        {
            CheckCreated(entry);
            TableChange.Apply(entry, request, NowMs);
        }, default)
            ?? throw NotFound(before.Entry.Name);
        service.Directory.Forget(changed.Name);
        var (key, shown) = (before.Entry.Settings?.EncryptionKey ?? "", changed);
        if (key.Length > 0 && changed.Settings.EncryptionKey.Length == 0)
        {
            shown = changed.Clone(); // the old key is still reported while it is being removed
            shown.Settings.EncryptionKey = key;
        }

        var encrypting = key == changed.Settings.EncryptionKey ? null : "UPDATING";
        return json => new TableDescription(shown, before.Indexes, "UPDATING") { Encrypting = encrypting }.Write(json, "TableDescription");
    }

    async ValueTask<Answer> DeleteAsync(JsonElement request)
    {
        var before = await LookAsync(request);
        var deleted = await Admin.DeleteAsync(
            before.Entry.Name,
            entry =>
            {
                CheckCreated(entry);
                if (entry.Settings?.IsProtected ?? false)
                {
                    throw ApiException.Validation(
                        $"Resource cannot be deleted as it is currently protected against deletion. "
                            + $"Disable deletion protection first. Table: {entry.Name}");
                }

                if (entry.Settings?.Indexes.Any(i => i.IsBuilding) ?? false)
                {
                    throw ApiException.Modelled(
                        "ResourceInUseException",
                        "Attempt to change a resource which is still in use: "
                        + "Cannot delete table while indexes are being created, updated, or deleted.");
                }
            },
            default) ?? throw NotFound(before.Entry.Name);
        service.Directory.Forget(deleted.Name);
        return json => new TableDescription(deleted, before.Indexes, "DELETING").Write(json, "TableDescription");
    }

    /// <summary>Rejects changes to a table that is still being restored or imported.</summary>
    static void CheckCreated(CatalogEntry entry)
    {
        if (entry.Status != TableStatus.Creating) return;
        throw ApiException.Modelled(
            "ResourceInUseException", $"Attempt to change a resource which is still in use: Table is being created: {entry.Name}");
    }

    async ValueTask<TableView> LookAsync(JsonElement request)
    {
        var name = request.TableOf("DescribeTable");
        return await Admin.LookAsync(name, default) ?? throw NotFound(name);
    }
}

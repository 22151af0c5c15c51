using System.ComponentModel;
using ActorCluster.Web.Access;
using ActorCluster.Web.Routing;
using ActorCluster.Web.Tables;
using static ActorCluster.Web.Description.Routes;
using Operation = ActorCluster.Web.Tables.TablesHandler.Operation;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of <see cref="TablesHandler"/>.</summary>
static class TableRoutes
{
    const string Path = TablesHandler.Path;
    const string Condition = "Writes only if this condition holds, such as `attribute_not_exists(artist)` or `plays < :most`.";
    const string Values = "A JSON object with the values of the expression: `{\"most\":5}` defines `:most`.";

    static readonly RouteGroup Tables =
        new("Tables", 400, 503, 504) { BudgetsResponses = true, ServesHead = false };

    public static HttpResource[] Declare() =>
    [
        // Every path with an empty table name refers to the list.
        new HttpResource(Tables, HttpRights.Table, Path, Path + "/", Path + "//items")
            .Get("ListTables", Run(Operation.List), signature =>
                signature(([AsParameters] Timed timed) => Returns<TableList>()).Is("Lists the names of all tables")),

        new HttpResource(Tables, HttpRights.Table, Path + "/{*table}/items")
            .Get("GetItems", Run(Operation.ReadItems), signature => signature((
                    string table,
                    [Description("If omitted, the request scans all items in no particular order.")] string? partitionKey,
                    [Description("If present, the response is a single item.")] string? sortKey,
                    [Description("Returns only items whose sort key has this prefix.")] string? prefix,
                    [Description("The index that the keys refer to.")] string? index,
                    [Description("Removes the items that do not satisfy this condition from the page.")] string? filter,
                    [Description(Values)] string? values,
                    [Description("The page size, from 1 to 1000. The default is 100.")] int? limit,
                    [Description("Returns items in descending order of sort key.")] bool? reverse,
                    [Description("The `next` of the previous page.")] string? from,
                    [AsParameters] Timed timed) => Returns<ItemPage>())
                .Is("Reads one item, queries a partition key in sort key order, or scans the table").Fails(404))
            .Put("PutItem", Run(Operation.PutItem), signature => signature((
                    string table, [Description(Condition)] string? condition, [Description(Values)] string? values,
                    [AsParameters] Once once) => Returns<ItemWritten>())
                .Accepts<object>("application/json").Is("Creates or replaces an item").Fails(404, 409, 412, 413))
            .Patch("UpdateItem", Run(Operation.UpdateItem), signature => signature((
                    string table, string partitionKey, string? sortKey,
                    [Description("An expression such as `SET plays = plays + :more`. The body holds the values: `{\"more\":1}`.")] string update,
                    [Description(Condition)] string? condition,
                    [AsParameters] Once once) => Returns<Dictionary<string, object>>())
                .Accepts<object>("application/json").Is("Updates or creates an item and returns the result").Fails(404, 409, 412, 413))
            .Delete("DeleteItem", Run(Operation.DeleteItem), signature => signature((
                    string table, string partitionKey, string? sortKey,
                    [Description(Condition)] string? condition, [Description(Values)] string? values,
                    [AsParameters] Once once) => Returns<Removed>())
                .Is("Deletes an item").Fails(404, 409, 412)),

        new HttpResource(Tables, HttpRights.Table, Path + "/{*table}")
            .Get("GetTable", Run(Operation.Describe), signature =>
                signature((string table, [AsParameters] Timed timed) => Returns<TableShown>()).Is("Returns the key schema of a table").Fails(404))
            .Put("CreateTable", Run(Operation.Create), signature => signature((
                    string table,
                    [Description("The attribute name. `year:N` is a number, `id:B` is binary, and `id` or `id:S` is a string.")] string partitionKey,
                    [Description("The attribute name, in the same form. If omitted, the partition key alone identifies an item.")] string? sortKey,
                    [AsParameters] Timed timed) => Returns<TableShown>())
                .Is("Creates a table").Fails(409))
            .Delete("DeleteTable", Run(Operation.Drop), signature =>
                signature((string table, [AsParameters] Timed timed) => Returns<Removed>()).Is("Deletes a table and all its items")),
    ];

    static RouteHandler Run(Operation operation) =>
        (api, request) => api.Tables.HandleAsync(request.Http, operation, Uri.UnescapeDataString(request.Argument));
}

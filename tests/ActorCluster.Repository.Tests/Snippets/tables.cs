// The context for the snippets of docs/guides/tables.md. Each placeholder comment is replaced by the snippet that contains its text.
using ActorCluster;
using ActorCluster.Client;
using ActorCluster.Tables.Typed;

/*record Order*/

static class Shops
{
    static async Task ItemsAsync(ActorClusterClient client)
    {
        /*client.Tables.CreateAsync*/
        /*KeyRange.Above*/
        /*attribute_not_exists*/
        /*orders.Once*/
        /*MigrateAsync*/
    }

    sealed record Account(string Name, long Cents);

    sealed record Booking(string Id, long Cents);

    static async Task TransactionsAsync(Table<Account> accounts, Table<Booking> journal)
    {
        /*new TableTransaction*/
    }
}

static class Shapes
{
    sealed record Order(string Customer, long Number, string State, long ExpiresAt);

    static async Task IndexAsync(ActorClusterClient client)
    {
        /*new TableShape*/
    }
}

// The context of the snippets in docs/guides/transactions.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Grains;

public sealed class AccountState
{
    public int Cents { get; set; }
}

/*interface IAccount*/

static class Audits
{
    static async Task<int> TotalAsync(IGrainCaller grains)
    {
        /*var total*/
        return total;
    }
}

// The context of the snippets in docs/guides/deploying.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using Microsoft.AspNetCore.Builder;

/*record AccountV0*/

public interface IAccount : IGrain
{
    Task Close();
}

public sealed class AccountGrain : Grain<AccountState>, IAccount
{
    public Task Close() => Task.CompletedTask;
}

static class Startup
{
    static void Configure(WebApplicationBuilder builder)
    {
        /*MigrateFrom*/
    }
}

// The context of the snippets in docs/tutorial/grain.md. Each comment stands for the snippet that contains its text.
using Microsoft.AspNetCore.Builder;

/*class AccountGrain*/

/*class AccountTests*/

static class Startup
{
    static void Configure(WebApplication app)
    {
        /*app.MapGet*/
    }
}

// The context of the snippets in docs/guides/security.md. Each comment stands for the snippet that contains its text.
using Microsoft.AspNetCore.Builder;

static class Startup
{
    static void Configure(WebApplicationBuilder builder)
    {
        /*AddActorClusterClient*/
    }
}

// The context of the snippets in docs/guides/operations.md. Each comment stands for the snippet that contains its text.
using Microsoft.AspNetCore.Builder;

static class Startup
{
    static void Configure(WebApplicationBuilder builder)
    {
        /*MaxPendingReads*/
        /*HostOptions*/
    }
}

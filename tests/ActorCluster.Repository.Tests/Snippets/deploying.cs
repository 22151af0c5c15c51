// The context of the snippets in docs/guides/deploying.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using Microsoft.AspNetCore.Builder;
using Xunit;

static class Tests
{
    static async Task RehearseAsync(WebApplication app)
    {
        /*Rehearsal.RunAsync*/
    }
}

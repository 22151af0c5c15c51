// The context of the snippet in docs/reference/deployments.md. The comment below stands for the snippet that contains its text.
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

// The context of the snippet in docs/guides/production.md. The comment below stands for the snippet that contains its text.
using ActorCluster;
using Microsoft.AspNetCore.Builder;

static class Startup
{
    static void Configure(WebApplication app)
    {
        /*MapActorCluster*/
    }
}

// The context of the snippets in docs/guides/from-proto-cluster.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using Microsoft.Extensions.Configuration;
using Proto;
using Proto.Cluster;

static class Application
{
    static async Task RunAsync(IServiceCollection services, IConfiguration configuration, Cluster cluster, CancellationToken ct)
    {
        /*AddGrain<Lamp>*/
        /*RequestAsync<Toggled>*/
        /*AddKind<Lamp>*/
    }

    static Receiver Audit(Receiver next) => next;
}

class Lamp : IActor
{
    public Task ReceiveAsync(IContext context) => Task.CompletedTask;
}

sealed class Greeter : Lamp;

interface IGreeterMessage;

sealed class Toggle;

sealed class Toggled;

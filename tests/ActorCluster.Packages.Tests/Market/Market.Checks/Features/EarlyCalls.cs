using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Market.Checks;

/// <summary>Checks that a call waits until the node has joined: docs/guides/hosting.md#host-a-node.</summary>
sealed class EarlyCalls : Check
{
    public override int Runs => 1;

    public override async Task RunAsync(string id, CancellationToken ct) =>
        Assert.Equal(2, await Caller.Services.GetServices<IHostedService>().OfType<WarmUp>().Single().Call!);
}

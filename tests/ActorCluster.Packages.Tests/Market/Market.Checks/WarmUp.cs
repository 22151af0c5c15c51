using Microsoft.Extensions.Hosting;

namespace Market.Checks;

/// <summary>A service that calls a grain as soon as it starts. Each program registers it before the node or the client.</summary>
public sealed class WarmUp(IGrainCaller grains) : BackgroundService
{
    /// <summary>Gets the call, whose failure must fail only its check and not the host.</summary>
    public Task<int>? Call { get; private set; }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAny(Call = CallAsync());

    async Task<int> CallAsync() => await grains.Cart($"warm-up-{Environment.ProcessId}").Add("book", 2);
}

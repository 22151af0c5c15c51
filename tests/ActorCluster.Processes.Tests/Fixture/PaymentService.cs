using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>The Shop's payment service. It accepts every card, and charges once for each ID.</summary>
sealed class PaymentService : IAsyncDisposable
{
    readonly ConcurrentDictionary<Guid, Charge?> _charges = new();
    readonly WebApplication _server;

    PaymentService(string host)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.Urls.Add($"http://{host}:0");
        _server.MapPut("/charges/{id}", (Guid id, Charge charge) => Results.StatusCode(_charges.GetOrAdd(id, charge) is null ? 402 : 200));
        _server.MapDelete("/charges/{id}", (Guid id) => { _charges[id] = null; });
    }

    public string Url => $"{_server.Urls.Single()}/";

    /// <summary>Gets the charges that have not been refunded.</summary>
    public IEnumerable<Charge> Charges => _charges.Values.OfType<Charge>();

    public static async Task<PaymentService> StartAsync(string host)
    {
        var service = new PaymentService(host);
        await service._server.StartAsync();
        return service;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    public sealed record Charge(string Card, long Cents);
}

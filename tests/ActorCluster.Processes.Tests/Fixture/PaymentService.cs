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

    PaymentService(string host, Delegate? charge)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.Urls.Add($"http://{host}:0");
        _server.MapPut("/charges/{id}", charge ?? ((Guid id, Charge paid) => Results.StatusCode(_charges.GetOrAdd(id, paid) is null ? 402 : 200)));
        _server.MapDelete("/charges/{id}", (Guid id) => { _charges[id] = null; });
    }

    public string Url => $"{_server.Urls.Single()}/";

    /// <summary>Gets the charges that have not been refunded.</summary>
    public IEnumerable<Charge> Charges => _charges.Values.OfType<Charge>();

    /// <summary>Starts the service, optionally with another handler for charges.</summary>
    public static async Task<PaymentService> StartAsync(string host = "127.0.0.1", Delegate? charge = null)
    {
        var service = new PaymentService(host, charge);
        await service._server.StartAsync();
        return service;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    public sealed record Charge(string Card, long Cents);
}

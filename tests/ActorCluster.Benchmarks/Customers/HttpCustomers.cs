using System.Buffers.Text;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using ActorCluster.Benchmarks.Load;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>Calls <see cref="CustomerEndpoints"/> for one caller. It parses only what it checks, because it shares the servers' cores.</summary>
sealed class HttpCustomers(IPEndPoint endpoint, CancellationToken ct) : ICustomerCalls, IDisposable
{
    HttpConnection? _connection;

    public async Task<long> AddPurchaseAsync(int customer, Order order) =>
        NumberAfter(await RequestAsync("POST", customer, "purchases", JsonSerializer.SerializeToUtf8Bytes(order)), []);

    public async Task<long> CountPurchasesAsync(int customer) => NumberAfter(await RequestAsync("GET", customer, "count", []), []);

    public async Task<long> ReadProfileAsync(int customer) =>
        NumberAfter(await RequestAsync("GET", customer, "profile", []), "{\"purchaseCount\":"u8);

    public async Task<string> CheckoutAsync(int customer, Basket basket) =>
        Encoding.UTF8.GetString((await RequestAsync("POST", customer, "checkout", JsonSerializer.SerializeToUtf8Bytes(basket))).Span);

    public void Dispose() => _connection?.Dispose();

    static long NumberAfter(ReadOnlyMemory<byte> body, ReadOnlySpan<byte> prefix) =>
        body.Span.StartsWith(prefix) && Utf8Parser.TryParse(body.Span[prefix.Length..], out long number, out _)
            ? number
            : throw new InvalidOperationException($"Invalid response '{Encoding.UTF8.GetString(body.Span)}'; expected a purchase count.");

    /// <summary>Returns the first chunk of a body, or all of it if it is not chunked. The content has no line breaks.</summary>
    static ReadOnlyMemory<byte> FirstChunk(ReadOnlyMemory<byte> body)
    {
        var sizeLength = body.Span.IndexOf("\r\n"u8);
        if (sizeLength < 0) return body;
        var rest = body[(sizeLength + 2)..];
        return rest[..rest.Span.IndexOf("\r\n"u8)];
    }

    async ValueTask<ReadOnlyMemory<byte>> RequestAsync(string method, int customer, string operation, byte[] body)
    {
        if (_connection is null)
        {
            _connection = new HttpConnection(endpoint);
            await _connection.ConnectAsync(ct);
        }

        var path = string.Create(CultureInfo.InvariantCulture, $"/customers/{customer}/{operation}");
        var status = await _connection.RequestAsync(Workload.Http(method, path, "application/json", body), ct);
        return status == 200
            ? FirstChunk(_connection.Body)
            : throw new InvalidOperationException($"{method} {path} returned {status}; expected 200. Use --keep-data to read the server's log.");
    }
}

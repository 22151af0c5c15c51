using System.Collections.Concurrent;
using System.Net;

namespace OdometerApplication;

/// <summary>The connections of one caller. They pass through a relay for each address, so that a test can cut them.</summary>
sealed class RelayedLinks : IDisposable
{
    readonly ConcurrentDictionary<string, Lazy<TcpRelay>> _relays = new(StringComparer.Ordinal);

    public TcpRelay To(string address) => _relays.GetOrAdd(address, static to => new(() => new TcpRelay(IPEndPoint.Parse(to)))).Value;

    public void Dispose()
    {
        foreach (var relay in _relays.Values) relay.Value.Dispose();
    }
}

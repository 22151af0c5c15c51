using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Membership;

/// <summary>
/// Maps member addresses (host:port) to IP endpoints. The owner resolves host names periodically, because their IP addresses may change.
/// </summary>
/// <param name="family">The address family of the endpoints, or <see cref="AddressFamily.Unspecified"/> for both.</param>
sealed class UdpAddressBook(AddressFamily family)
{
    const long RefreshMs = 30_000;

    readonly Dictionary<string, Name> _names = new(StringComparer.Ordinal);

    /// <summary>Returns the endpoint of an address, or null if its host name is not resolved yet or it belongs to another address family.</summary>
    public IPEndPoint? Find(string address)
    {
        var colon = address.LastIndexOf(':');
        if (colon <= 0 || !ushort.TryParse(address.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var port)) return null;
        var host = address[..colon].Trim('[', ']');
        if (IPAddress.TryParse(host, out var literal))
            return family == AddressFamily.Unspecified || literal.AddressFamily == family ? new IPEndPoint(literal, port) : null;
        if (!_names.TryGetValue(host, out var name)) _names[host] = name = new Name();
        name.Wanted = true;
        return name.Address is null ? null : new IPEndPoint(name.Address, port);
    }

    /// <summary>
    /// Returns the host names that were requested since the last call to <see cref="Forget"/> and are due for resolution. Each is returned once per
    /// refresh interval.
    /// </summary>
    public IReadOnlyList<string> Due(long nowMs)
    {
        List<string>? due = null;
        foreach (var (host, name) in _names)
        {
            if (nowMs < name.DueMs) continue;
            name.DueMs = nowMs + RefreshMs;
            (due ??= []).Add(host);
        }

        return due ?? [];
    }

    /// <summary>Takes the result of a lookup. An address that responds to probes is kept; otherwise the name's next address is tried.</summary>
    /// <param name="host">The name.</param>
    /// <param name="addresses">Its addresses. If there are none, the last one is kept.</param>
    /// <param name="responding">The addresses that respond to probes.</param>
    public void Learn(string host, IPAddress[] addresses, IEnumerable<IPAddress> responding)
    {
        if (addresses.Length == 0 || !_names.TryGetValue(host, out var name)) return;
        // DNS servers rotate their records, so only a fixed order reaches every address.
        IPAddress[] ordered = [.. addresses.Distinct().OrderBy(address => address.ToString(), StringComparer.Ordinal)];
        var current = Array.IndexOf(ordered, name.Address);
        if (current < 0) name.Address = addresses[0];
        else if (!responding.Contains(ordered[current])) name.Address = ordered[(current + 1) % ordered.Length];
    }

    /// <summary>Drops the host names that were not requested since the last call.</summary>
    public void Forget()
    {
        foreach (var (host, name) in _names)
        {
            if (!name.Wanted) _names.Remove(host);
            name.Wanted = false;
        }
    }

    sealed class Name
    {
        public IPAddress? Address { get; set; }
        public long DueMs { get; set; } = long.MinValue;
        public bool Wanted { get; set; }
    }
}

using System.Net;
using ActorCluster.Links.Http;

namespace ActorCluster.Access;

/// <summary>Derives a node's <see cref="OriginPolicy"/> from its settings.</summary>
static class NodeOrigins
{
    public static OriginPolicy Of(ActorClusterOptions options)
    {
        var listeners = HostsOf(
            options.Listen, options.Http, options.DynamoDb, options.LegacyKeyValueApi, options.LegacyRaftApi, options.LegacyTableApi);
        string[] names =
            [options.Name, Dns.GetHostName(), options.TlsMemberName ?? "", .. listeners, .. HostsOf([options.Advertise, .. options.Seeds])];
        return new OriginPolicy(options.AllowedOrigins) { OwnNames = names, IsOnNetwork = !Array.TrueForAll(listeners, OriginPolicy.IsLoopback) };
    }

    public static IEnumerable<OptionProblem> Check(ActorClusterOptions options) => options.AllowedOrigins
        .Where(entry => !OriginPolicy.IsValidEntry(entry))
        .Select(entry => new OptionProblem(nameof(options.AllowedOrigins), entry, OriginPolicy.EntryFormat));

    static string[] HostsOf(params string?[] addresses) =>
        [.. addresses.Select(address => HostPort.TryParse(address, out var parsed) ? parsed.Host : null).OfType<string>()];
}

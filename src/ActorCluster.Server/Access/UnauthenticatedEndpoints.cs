using System.Net;

namespace ActorCluster.Access;

/// <summary>Finds the endpoints of a node that require no authentication. The functions are pure.</summary>
static class UnauthenticatedEndpoints
{
    /// <summary>Returns the non-loopback addresses at which any caller has full access. The list is empty if there are none.</summary>
    public static IReadOnlyList<string> Of(ActorClusterOptions options)
    {
        if (options.Tokens) return [];
        var places = new List<string>();
        if (string.IsNullOrEmpty(options.TlsCertificate)) places.Add(options.Listen);
        if (options.HttpTls != HttpTls.Mutual)
        {
            places.AddRange([options.Http ?? "", options.LegacyKeyValueApi ?? "", options.LegacyRaftApi ?? "", options.LegacyTableApi ?? ""]);
            if (string.IsNullOrEmpty(options.DynamoDbKeys)) places.Add(options.DynamoDb ?? "");
        }

        return [.. places.Where(IsFar)];
    }

    static bool IsFar(string place) =>
        HostPort.TryParse(place, out var at) && !string.Equals(at.Host, "localhost", StringComparison.OrdinalIgnoreCase)
            && !(IPAddress.TryParse(at.Host, out var ip) && IPAddress.IsLoopback(ip));
}

using ActorCluster.Links.Http;
using ActorCluster.Membership;

namespace ActorCluster.Access;

/// <summary>Finds the endpoints of a node that require no authentication. The functions are pure.</summary>
static class UnauthenticatedEndpoints
{
    /// <summary>Returns the non-loopback addresses at which any caller has full access. The list is empty if there are none.</summary>
    public static IReadOnlyList<string> Of(ActorClusterOptions options)
    {
        if (AccessSettings.ModeOf(options).Closes()) return [];
        var places = new List<string?>();
        if (options.Storage && string.IsNullOrEmpty(options.TlsCertificate)) places.Add(options.Listen);
        if (options.HttpTls != HttpTls.Mutual)
        {
            places.Add(options.Http);
            if (options.Storage) places.AddRange([options.LegacyKeyValueApi, options.LegacyRaftApi, options.LegacyTableApi]);
            if (options.Storage && string.IsNullOrEmpty(options.DynamoDbKeys)) places.Add(options.DynamoDb);
        }

        return [.. places.OfType<string>().Where(place => HostPort.TryParse(place, out var at) && !OriginPolicy.IsLoopback(at.Host))];
    }
}

namespace ActorCluster.Client.Hosting;

/// <summary>Parses user-written pairs of a node's address and the address at which it is reachable.</summary>
static class AddressPairs
{
    public const string Shape = "n1:4050=localhost:4051, and more behind commas";

    public static bool TryRead(string? text, out Dictionary<string, string> pairs)
    {
        pairs = new(StringComparer.OrdinalIgnoreCase);
        foreach (var pair in (text ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (pair.Split('=', StringSplitOptions.TrimEntries) is not [var node, var place] || !HostPort.TryParse(node, out _)
                || !HostPort.TryParse(place, out _))
                return false;
            pairs[node] = place;
        }

        return true;
    }
}

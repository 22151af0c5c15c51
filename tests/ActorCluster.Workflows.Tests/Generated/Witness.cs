namespace ActorCluster.Workflows.Tests.Generated;

/// <summary>Records what workflow code and steps have observed in all their executions, including those on nodes that were then killed.</summary>
sealed class Witness
{
    readonly Dictionary<string, string> _seen = new(StringComparer.Ordinal);
    int _nonces;

    public List<string> Violations { get; } = [];

    /// <summary>Gets the instances whose code has run.</summary>
    public SortedSet<(string Workflow, string Id)> Instances { get; } = [];

    public int Executions { get; set; }

    /// <summary>Returns a value that no other attempt returns, so that an outcome that was seen and then lost cannot come back the same.</summary>
    public string NewNonce() => $"nonce {++_nonces}";

    public bool HasSeen(string what) => _seen.ContainsKey(what);

    /// <summary>Requires that something always has the same value.</summary>
    public void See(string what, string value)
    {
        if (!_seen.TryAdd(what, value) && _seen[what] != value) Violations.Add($"{what} has changed from '{_seen[what]}' to '{value}'");
    }
}

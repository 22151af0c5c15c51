namespace EdgeControlPlane;

/// <summary>
/// The token hashes of a node or device. A new token invalidates older ones when it is first used, not when it is issued, because the response that
/// carries it may be lost, and an attempt of a request may arrive after its retry has completed.
/// </summary>
public abstract record TokenHolder
{
    const int MaxOlder = 8;

    /// <summary>The hash of the most recently issued token.</summary>
    public string TokenHash { get; set; } = "";

    /// <summary>The hashes of older tokens that are still valid, oldest first.</summary>
    public List<string> OlderTokenHashes { get; init; } = [];

    public void Give(string tokenHash)
    {
        if (TokenHash.Length > 0) OlderTokenHashes.Add(TokenHash);
        if (OlderTokenHashes.Count > MaxOlder) OlderTokenHashes.RemoveAt(1); // keep the oldest, which may be in use
        TokenHash = tokenHash;
    }

    /// <summary>Checks a presented token and, if it is valid, invalidates all older ones.</summary>
    /// <returns>Whether the token is valid.</returns>
    public bool Accept(string tokenHash)
    {
        var before = tokenHash == TokenHash ? OlderTokenHashes.Count : OlderTokenHashes.IndexOf(tokenHash);
        if (before > 0) OlderTokenHashes.RemoveRange(0, before);
        return before >= 0;
    }
}

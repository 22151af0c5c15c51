namespace EdgeControlPlane;

/// <summary>
/// The tokens of a node or a device, as hashes. A new one ends those before it when it is first shown, not when it is given: its answer may be lost, and
/// an attempt of a request may arrive after its repeat was answered.
/// </summary>
public abstract record TokenHolder
{
    const int MaxOlder = 8;

    /// <summary>The last one that was given.</summary>
    public string TokenHash { get; set; } = "";

    /// <summary>Those that are still good, the oldest first.</summary>
    public List<string> OlderTokenHashes { get; init; } = [];

    public void Give(string tokenHash)
    {
        if (TokenHash.Length > 0) OlderTokenHashes.Add(TokenHash);
        if (OlderTokenHashes.Count > MaxOlder) OlderTokenHashes.RemoveAt(1); // the oldest may be in use
        TokenHash = tokenHash;
    }

    /// <summary>A token is shown: if it is good, those before it end.</summary>
    /// <returns>Whether it is good.</returns>
    public bool Accept(string tokenHash)
    {
        var before = tokenHash == TokenHash ? OlderTokenHashes.Count : OlderTokenHashes.IndexOf(tokenHash);
        if (before > 0) OlderTokenHashes.RemoveRange(0, before);
        return before >= 0;
    }
}

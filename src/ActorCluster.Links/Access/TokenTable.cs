using ActorCluster.Protocol.Access;

namespace ActorCluster.Links.Access;

/// <summary>The tokens of one member table, indexed by hash. An unchanged token's usage state carries over to the next table.</summary>
sealed class TokenTable
{
    readonly Dictionary<string, KnownToken> _byName = new(StringComparer.Ordinal);
    readonly Dictionary<Credential, (KnownToken Token, long UntilMs)> _byHash = [];

    TokenTable(AccessList? list) => List = list;

    public AccessList? List { get; }

    /// <param name="list">The tokens, or null if there are none.</param>
    /// <param name="before">The previous table. Its tokens that were removed or changed are invalidated.</param>
    public static TokenTable Of(AccessList? list, TokenTable? before)
    {
        var table = new TokenTable(list);
        foreach (var token in list?.Tokens ?? [])
        {
            var earlier = before?._byName.GetValueOrDefault(token.Name);
            var known = earlier?.Token.Equals(token) == true ? earlier : new KnownToken(token, earlier?.ContinuesIn(token) == true ? earlier : null);
            table._byName.Add(token.Name, known);
            table._byHash[Credential.FromHash(token.Hash.Span)] = (known, long.MaxValue);
            if (token.OldUntilMs > 0) table._byHash.TryAdd(Credential.FromHash(token.OldHash.Span), (known, (long)token.OldUntilMs));
        }

        foreach (var (name, gone) in before?._byName ?? [])
        {
            var next = table._byName.GetValueOrDefault(name);
            if (next == gone) continue;
            if (next is not null && gone.ContinuesIn(next.Token)) gone.EndOld();
            else gone.End();
        }

        return table;
    }

    /// <returns>The token, and whether the credential is its secret from before a rotation; or null if there is no such token.</returns>
    public (KnownToken Token, bool IsOld)? Find(Credential credential, long nowMs) =>
        _byHash.TryGetValue(credential, out var found) && nowMs < found.UntilMs ? (found.Token, found.UntilMs != long.MaxValue) : null;

    public IReadOnlyList<TokenUse> NewUses() => [.. _byName.Values.Select(token => token.NewUse()).OfType<TokenUse>()];

    /// <returns>The time until the next token expires, or null if none will.</returns>
    public TimeSpan? EndExpired(long nowMs)
    {
        var next = ulong.MaxValue;
        foreach (var token in _byName.Values)
        {
            if (token.IsExpired(nowMs))
            {
                token.End();
                continue;
            }

            var (expires, oldUntil) = (token.Token.ExpiresMs, token.Token.OldUntilMs);
            if (expires != 0) next = Math.Min(next, expires);
            if (oldUntil > (ulong)nowMs) next = Math.Min(next, oldUntil);
            else if (oldUntil != 0) token.EndOld();
        }

        return next == ulong.MaxValue ? null : TimeSpan.FromMilliseconds(next - (ulong)nowMs);
    }
}

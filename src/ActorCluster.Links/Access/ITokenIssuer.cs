namespace ActorCluster.Links.Access;

/// <summary>Validates the tokens of an external issuer. Implementations must be thread-safe.</summary>
interface ITokenIssuer
{
    /// <summary>Fetches what <see cref="Enter"/> needs to validate a token, if that requires a remote call. Never throws.</summary>
    ValueTask PrepareAsync(Credential credential);

    /// <summary>Authenticates a token, or returns the reason why it is rejected. Never waits.</summary>
    /// <param name="credential">A credential that includes the token's text.</param>
    Admission Enter(Credential credential);
}

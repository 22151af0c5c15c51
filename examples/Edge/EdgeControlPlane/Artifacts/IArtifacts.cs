namespace EdgeControlPlane;

/// <summary>Stores modules by function and hash, so stored content never changes and uploads are idempotent.</summary>
public interface IArtifacts
{
    Task PutAsync(string functionId, string hash, ReadOnlyMemory<byte> module, CancellationToken ct);

    /// <summary>Removes all modules of a function.</summary>
    Task DeleteAsync(string functionId);

    /// <summary>Returns a response that contains the module or redirects to it.</summary>
    Task<IResult> GetAsync(string functionId, string hash, CancellationToken ct);
}

namespace EdgeControlPlane;

/// <param name="FunctionId">The partition key, which keeps a function's pieces together.</param>
/// <param name="Place">The sort key: the module's hash and the piece's number.</param>
/// <param name="Bytes">The piece's content. An item holds at most 400 KB.</param>
public sealed record ArtifactPiece(string FunctionId, string Place, byte[] Bytes)
{
    public static TableShape<ArtifactPiece> Shape { get; } = new(piece => piece.FunctionId, piece => piece.Place);
}

/// <summary>Stores artifacts in one of the cluster's own tables, split into pieces.</summary>
public sealed class TableArtifacts(Table<ArtifactPiece> pieces) : IArtifacts
{
    const int PieceBytes = 256 << 10;

    public async Task PutAsync(string functionId, string hash, ReadOnlyMemory<byte> module, CancellationToken ct)
    {
        for (var (at, number) = (0, 0); at < module.Length; at += PieceBytes, number++)
        {
            var bytes = module.Slice(at, Math.Min(PieceBytes, module.Length - at)).ToArray();
            await pieces.PutAsync(new ArtifactPiece(functionId, $"{hash}/{number:D4}", bytes), ct: ct);
        }
    }

    public async Task DeleteAsync(string functionId)
    {
        await foreach (var piece in pieces.QueryAsync(functionId)) await pieces[functionId, piece.Place].DeleteAsync();
    }

    public Task<IResult> GetAsync(string functionId, string hash, CancellationToken ct) => Task.FromResult(Results.Stream(async to =>
    {
        await foreach (var piece in pieces.QueryAsync(functionId, KeyRange.BeginsWith(hash), ct: ct)) await to.WriteAsync(piece.Bytes, ct);
    }, "application/wasm"));
}

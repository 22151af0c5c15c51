using System.Security.Cryptography;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Encrypts the files of another location. A file that is not authentic throws what a damaged one does. A wrong key or an unencrypted backup throws
/// a <see cref="BackupException"/> instead, so that no writer mistakes it for damage and replaces it.
/// </summary>
class EncryptedPlace(IBackupPlace inner, BackupKeys keys) : IBackupPlace, IDisposable
{
    /// <summary>The files that describe a backup. All others must have the same backup ID, so they cannot come from another backup.</summary>
    static readonly string[] Descriptions = [Archive.OwnerName, BackupClient.ManifestName];

    /// <summary>The ID of the files that are written while the location has no description. It is never 0.</summary>
    readonly ulong _newBackupId = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;

    /// <summary>The ID in the description that was read last, or 0.</summary>
    ulong _backupId;

    protected BackupKeys Keys => keys;

    public async ValueTask<Stream> CreateAsync(string name, CancellationToken ct)
    {
        await LoadBackupIdAsync(ct);
        var file = await inner.CreateAsync(name, ct);
        return new EncryptingStream(file, NewCipher(name), ct);
    }

    public async ValueTask<Stream> OpenAsync(string name, CancellationToken ct)
    {
        if (!Descriptions.Contains(name)) await LoadBackupIdAsync(ct);
        return new DecryptingStream(await inner.OpenAsync(name, ct), start => CipherOf(name, start), id => Accept(name, id));
    }

    public ValueTask<bool> ExistsAsync(string name, CancellationToken ct) => inner.ExistsAsync(name, ct);

    public void Dispose() => (inner as IDisposable)?.Dispose();

    public override string? ToString() => inner.ToString();

    protected FileCipher NewCipher(string name)
    {
        var backupId = Volatile.Read(ref _backupId) is var known and not 0 ? known : _newBackupId;
        return new FileCipher(keys.Find(keys.CurrentId)!, name, ChunkHeader.Create(keys.CurrentId, backupId));
    }

    /// <summary>Returns the cipher of an existing file, given the beginning of one of its chunks.</summary>
    protected FileCipher CipherOf(string name, ReadOnlySpan<byte> chunk)
    {
        if (chunk is [(byte)'{', ..] && Descriptions.Contains(name))
        {
            throw new BackupException($"{name} in {this} is not encrypted, although a key is set. If the backup was written with a key, the file "
                + "has been replaced. Otherwise, read the backup without a key, and set BackupTo to a new, empty location for an encrypted one");
        }

        if (!ChunkHeader.IsAtStartOf(chunk)) throw new InvalidDataException("it is not encrypted, or its header is damaged");
        if (ChunkHeader.FormatOf(chunk) is var format and not ChunkHeader.Format)
            throw new BackupException($"{name} in {this} has format {format}; this version reads {ChunkHeader.Format}");
        var keyId = ChunkHeader.KeyIdOf(chunk);
        var secret = keys.Find(keyId) ?? throw new BackupException(
            $"{name} in {this} is encrypted with the key {keyId:x16}, but the key file has only {keys}; add that key to the file");
        return new FileCipher(secret, name, chunk);
    }

    /// <summary>Checks the backup ID of an authenticated file.</summary>
    protected void Accept(string name, ulong backupId)
    {
        if (Descriptions.Contains(name)) Volatile.Write(ref _backupId, backupId);
        else if (Volatile.Read(ref _backupId) is var known and not 0 && known != backupId)
            throw new InvalidDataException("it belongs to another backup");
    }

    /// <summary>Reads the description unless that has been done. No point depends on it, so its own readers report any damage.</summary>
    protected async ValueTask LoadBackupIdAsync(CancellationToken ct)
    {
        foreach (var name in Descriptions)
        {
            try
            {
                if (Volatile.Read(ref _backupId) != 0 || !await inner.ExistsAsync(name, ct)) continue;
                await using var file = await OpenAsync(name, ct);
                await file.ReadExactlyAsync(new byte[1], ct);
            }
            catch (Exception e) when (Archive.DamageOf(name, e) is not null)
            {
                return;
            }
        }
    }
}

namespace ActorCluster.Client.Backups;

/// <summary>Encrypts and authenticates the files of a backup with AES-256-GCM.</summary>
public static class BackupEncryption
{
    /// <summary>Returns a location that encrypts what it writes, and rejects every file that was not written with one of the keys.</summary>
    /// <param name="place">The location of the encrypted files.</param>
    /// <param name="keyFile">
    /// The path of a file with one key on each line, such as the output of <c>openssl rand -hex 32</c>. The first key encrypts, and all decrypt.
    /// </param>
    /// <exception cref="BackupException">The file cannot be read, or does not contain keys.</exception>
    public static IBackupPlace WithKey(this IBackupPlace place, string keyFile) =>
        place is IArchivePlace archive ? archive.WithKey(keyFile) : new EncryptedPlace(place, BackupKeys.Read(keyFile));

    /// <inheritdoc cref="WithKey(IBackupPlace, string)"/>
    public static IArchivePlace WithKey(this IArchivePlace place, string keyFile) => new EncryptedArchive(place, BackupKeys.Read(keyFile));
}

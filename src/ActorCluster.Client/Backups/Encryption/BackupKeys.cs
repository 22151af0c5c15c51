using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Links.Access;

namespace ActorCluster.Client.Backups;

/// <summary>The keys of a key file. The first one encrypts, and all of them decrypt, which allows rotation.</summary>
sealed class BackupKeys
{
    public const string Allowed = "a file with a key of at least 32 characters on each line, such as the output of openssl rand -hex 32";

    readonly (ulong Id, byte[] Secret)[] _keys;

    BackupKeys(IEnumerable<byte[]> secrets) => _keys = [.. secrets.Select(secret => (IdOf(secret), secret))];

    /// <summary>Gets the ID of the key that encrypts. An ID reveals nothing about its key.</summary>
    public ulong CurrentId => _keys[0].Id;

    public bool HasOldKeys => _keys.Length > 1;

    /// <exception cref="BackupException">The file cannot be read, or does not contain keys.</exception>
    public static BackupKeys Read(string path) =>
        FindProblem(path, out var secrets) is { } problem
            ? throw new BackupException($"the backup key is invalid: {problem}; expected the path of {Allowed}")
            : new(secrets.Select(Encoding.ASCII.GetBytes));

    /// <summary>Returns a key for temporary files, which nothing can read after the process has ended.</summary>
    public static BackupKeys CreateTemporary() => new([RandomNumberGenerator.GetBytes(32)]);

    /// <summary>Returns what is wrong with a key file, or null. The text never contains a path that may be the key itself.</summary>
    public static string? FindProblem(string path, out IReadOnlyList<string> secrets)
    {
        secrets = [];
        if (!File.Exists(path)) return "the file does not exist or is not accessible";
        secrets = ClusterSecret.Read(path, out var problem);
        return problem;
    }

    public byte[]? Find(ulong id) => Array.Find(_keys, key => key.Id == id).Secret;

    /// <summary>Returns the IDs of the keys.</summary>
    public override string ToString() => string.Join(", ", _keys.Select(key => $"{key.Id:x16}"));

    static ulong IdOf(byte[] secret) =>
        BinaryPrimitives.ReadUInt64LittleEndian(HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, sizeof(ulong), info: [.. "backup key ID"u8]));
}

using System.IO.Compression;
using System.Security.Cryptography;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Rehearsals.Tests;

/// <summary>A manual backup of one partition, which a test writes without a cluster.</summary>
sealed class WrittenBackup : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-rehearsal-");

    public string Folder => _directory.FullName;

    public static GrainState Grain(string kind, string identity, string state) =>
        new() { Kind = kind, Identity = identity, State = ByteString.CopyFromUtf8(state), Version = 1, Epoch = new() { Generation = 1, Term = 1 } };

    /// <summary>The grains must be in the order of their keys.</summary>
    public void Write(IEnumerable<GrainState> grains)
    {
        var part = new BackupPart { File = "partition-00000.gz", LastHash = ulong.MaxValue };
        var pieces = grains.Chunk(1000).Select(chunk => new GrainStates { Grains = { chunk } })
            .Select(states => new PartitionSnapshot { Parts = { new PartState { Part = "grains", State = states.ToByteString() } } });
        using var sum = SHA256.Create();
        using (var file = new GZipStream(File.Create(Path.Combine(Folder, part.File)), CompressionLevel.Fastest))
        using (var summed = new CryptoStream(file, sum, CryptoStreamMode.Write))
        {
            foreach (var piece in pieces.Append(new PartitionSnapshot { End = true })) piece.WriteDelimitedTo(summed);
        }

        part.Sha256 = Convert.ToHexStringLower(sum.Hash!);
        var manifest = new BackupManifest { Format = 1, ClusterId = "generated", TakenMs = 1_700_000_000_000, Parts = { part } };
        File.WriteAllText(Path.Combine(Folder, BackupClient.ManifestName), manifest.ToString());
    }

    public void Dispose() => _directory.Delete(recursive: true);
}

using ActorCluster.Client.Backups;

namespace ActorCluster.Cli.Tests.Places;

/// <summary>A temporary directory for backups and their key files.</summary>
sealed class KeyedFolders : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-encrypted-");

    public string PathOf(string name) => Path.Combine(_directory.FullName, name);

    /// <summary>Returns the path of a file with a key for each of some letters.</summary>
    public string KeyFile(string letters)
    {
        var path = PathOf($"{letters}.key");
        if (!File.Exists(path)) File.WriteAllLines(path, letters.Select(letter => new string(letter, 32)));
        return path;
    }

    public IArchivePlace Open(string folder, string letters) => new BackupFolder(PathOf(folder)).WithKey(KeyFile(letters));

    public void Dispose() => _directory.Delete(recursive: true);
}

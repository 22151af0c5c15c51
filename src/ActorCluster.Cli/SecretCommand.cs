using System.CommandLine;
using System.Security.Cryptography;
using ActorCluster.Files;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Cli;

/// <summary><c>actorctl secret</c> creates a cluster's secret, and the files that follow from it. It calls no cluster.</summary>
sealed class SecretCommand
{
    const UnixFileMode OfOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    readonly TextWriter _errors;
    readonly Argument<string> _directory = new("directory") { Description = "directory for the files; an existing secret in it is kept" };

    public SecretCommand(TextWriter errors)
    {
        _errors = errors;
        Root = new Command("secret", "creates a cluster's secret, with its reader.token, application.token and authority.crt") { _directory };
        Root.SetAction(parsed => Run(parsed.GetRequiredValue(_directory)));
    }

    public Command Root { get; }

    int Run(string directory)
    {
        PrivateFiles.CreateDirectory(directory);
        var path = Path.Combine(directory, "secret");
        var isNew = !Path.Exists(path);
        if (isNew) Write(path, RandomNumberGenerator.GetHexString(64, lowercase: true) + "\n", replaces: false);
        var secrets = ClusterSecret.Read(path, out var problem);
        if (problem is not null) throw new FormatException($"{path} was not changed. It should be {ClusterSecret.Allowed} ({problem}).");

        foreach (var role in new[] { AccessRole.Reader, AccessRole.Application })
            Write(Path.Combine(directory, $"{SecretTokens.NameOf(role)}.token"), SecretTokens.WithAuthority(secrets[0], role), replaces: true);
        var authorities = secrets.Select(secret => new SecretAuthority(secret).Certificate.ExportCertificatePem() + "\n");
        Write(Path.Combine(directory, "authority.crt"), string.Concat(authorities), replaces: true);
        _errors.WriteLine($"{(isNew ? "Created" : "Kept")} {path}. It gives full access, so give it only to the nodes, as their ClusterSecret.");
        return ActorCtl.Done;
    }

    /// <summary>A node that follows one of the files never sees half of it.</summary>
    static void Write(string path, string text, bool replaces)
    {
        var next = $"{path}.{Path.GetRandomFileName()}";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, Options = FileOptions.WriteThrough };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = OfOwner;
        try
        {
            using (var writer = new StreamWriter(next, options)) writer.Write(text);
            File.Move(next, path, replaces);
        }
        finally
        {
            File.Delete(next);
        }
    }
}

using ActorCluster.Cli.Tests.Inputs;

namespace ActorCluster.Cli.Tests;

/// <summary><c>actorctl secret</c> creates a secret once, and keeps the files that follow from it current.</summary>
public sealed class SecretCommandTests : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-keys-");

    string Keys => Path.Combine(_directory.FullName, "keys");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_second_run_keeps_the_secret_and_the_tokens_follow_its_first_line()
    {
        (await RunAsync()).Succeeded();
        var (secret, reader) = (Read("secret").Trim(), Read("reader.token"));
        var second = await RunAsync();
        Assert.Equal((secret, reader), (Read("secret").Trim(), Read("reader.token")));
        Assert.DoesNotContain(secret, second.Succeeded() + second.Errors + reader + Read("application.token"), StringComparison.Ordinal);
        Assert.Equal(["application.token", "authority.crt", "reader.token", "secret"], Directory.GetFiles(Keys).Select(Path.GetFileName).Order());
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(Keys, "secret")));

        await File.WriteAllLinesAsync(Path.Combine(Keys, "secret"), [TestSecret.Text, secret]);
        (await RunAsync()).Succeeded();
        Assert.NotEqual(reader, Read("reader.token"));
        Assert.Equal(2, Read("authority.crt").AsSpan().Count("BEGIN CERTIFICATE"));
    }

    [Fact]
    public async Task An_invalid_secret_is_neither_replaced_nor_shown()
    {
        Directory.CreateDirectory(Keys);
        await File.WriteAllTextAsync(Path.Combine(Keys, "secret"), "hunter2");

        var result = await RunAsync();

        result.FailedWith(ActorCtl.Failed, "was not changed", "32 to 256 characters");
        Assert.DoesNotContain("hunter2", result.Errors, StringComparison.Ordinal);
        Assert.Equal("hunter2", Read("secret"));
    }

    Task<CommandResult> RunAsync() => new CommandLine("127.0.0.1:1").RunAsync("secret", Keys);

    string Read(string name) => File.ReadAllText(Path.Combine(Keys, name));
}

using System.Security.Cryptography;
using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Client.Backups;

namespace ActorCluster.Cli.Tests.S3;

/// <summary><c>actorctl backup</c> with an S3 server on loopback.</summary>
public sealed class S3BackupTests(HostedNode node) : IClassFixture<HostedNode>, IAsyncLifetime
{
    const string Place = $"s3://{TestS3Server.Bucket}/monday";
    const string Role = "arn:aws:iam::123456789012:role/backup";

    readonly string _home = Directory.CreateTempSubdirectory("actorctl-aws-").FullName;
    TestS3Server _s3 = null!;

    public async Task InitializeAsync() => _s3 = await TestS3Server.StartAsync();

    public async Task DisposeAsync()
    {
        await _s3.DisposeAsync();
        Directory.Delete(_home, recursive: true);
    }

    [Fact]
    public async Task A_backup_needs_no_checksum_trailers_and_a_failed_multipart_upload_is_aborted()
    {
        // Two partitions share 18 MB that do not compress, so at least one file has more than one part.
        var random = new Random(1);
        for (var i = 0; i < 18; i++)
        {
            var value = new byte[1_000_000];
            random.NextBytes(value);
            (await (WithKey() with { Input = value }).RunAsync("kv", "put", $"large/{i}", "-")).Succeeded();
        }

        _s3.Denies = request => request.Query["partNumber"] == "2";
        (await WithKey().RunAsync("backup", "take", Place)).FailedWith(ActorCtl.Failed, "AccessDenied");
        Assert.Equal(0, _s3.OpenUploads);

        _s3.Denies = _ => false;
        (await WithKey().RunAsync("backup", "take", Place)).Succeeded();
        (await WithKey().RunAsync("backup", "verify", Place)).Succeeded();
        Assert.Contains("/eu-north-1/", _s3.LastScope, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_encrypted_backup_is_read_only_with_its_key()
    {
        var key = Path.Combine(_home, "backup.key");
        await File.WriteAllTextAsync(key, new string('k', 32));

        (await WithKey().RunAsync("backup", "take", Place, "--backup-key", key)).Succeeded();

        (await WithKey().RunAsync("backup", "verify", Place, "--backup-key", key)).Succeeded();
        (await WithKey().RunAsync("backup", "verify", Place)).FailedWith(ActorCtl.Failed, "is encrypted with the key");
    }

    [Theory]
    [InlineData("take")]
    [InlineData("verify")]
    [InlineData("restore")]
    public async Task An_error_of_the_server_is_one_line_with_its_cause(string command)
    {
        (await WithKey().RunAsync("backup", command, "s3://missing/monday")).FailedWith(ActorCtl.Failed, "s3://missing/monday", "NoSuchBucket");
        (await WithKey("unknown").RunAsync("backup", command, Place)).FailedWith(ActorCtl.Failed, "InvalidAccessKeyId");
        _s3.Denies = _ => true;
        var denied = await WithKey().RunAsync("backup", command, Place);
        denied.FailedWith(ActorCtl.Failed, "403", "s3:ListBucket");
        Assert.Single(denied.Errors.TrimEnd().Split('\n'));
    }

    [Fact]
    public async Task A_denied_upload_and_a_malformed_endpoint_are_reported()
    {
        _s3.Denies = request => request.Method is "PUT" or "POST";
        (await WithKey().RunAsync("backup", "take", Place)).FailedWith(ActorCtl.Failed, "AccessDenied");

        var ctl = WithKey();
        ctl.Variables["AWS_ENDPOINT_URL_S3"] = _s3.Url["http://".Length..];
        (await ctl.RunAsync("backup", "verify", Place)).FailedWith(ActorCtl.Failed, "AWS_ENDPOINT_URL_S3");
    }

    [Fact]
    public async Task A_server_that_ignores_conditional_writes_gets_no_continuous_backup()
    {
        using var place = CloudPlaces.Open(Place, WithKey().Variables.GetValueOrDefault);

        var error = await Assert.ThrowsAsync<BackupException>(() => place.TryCreateAsync("point", new byte[1], Soon).AsTask());

        Assert.Contains("ignores conditional writes", error.Message, StringComparison.Ordinal);
        Assert.False(await place.ExistsAsync("point", Soon));
    }

    [Fact]
    public async Task A_conditional_write_is_retried_after_a_conflict()
    {
        using var place = CloudPlaces.Open(Place, WithKey().Variables.GetValueOrDefault);
        var attempts = 0;
        _s3.EnforcesConditions = true;
        _s3.Conflicts = request => request.Path.Value!.EndsWith("/point", StringComparison.Ordinal) && ++attempts < 3;

        Assert.True(await place.TryCreateAsync("point", new byte[1], Soon));
        Assert.Equal(3, attempts);
    }

    /// <summary>The SDK reads these settings from the environment of its process, so each case starts one.</summary>
    [Theory]
    [InlineData($"AWS_ROLE_ARN={Role} AWS_WEB_IDENTITY_TOKEN_FILE=$HOME/identity")]
    [InlineData("AWS_PROFILE=role")]
    [InlineData("AWS_PROFILE=sso")]
    public async Task Temporary_keys_come_from_a_web_identity_a_role_profile_or_SSO(string variables)
    {
        if (OperatingSystem.IsWindows()) return;
        var result = await (await WithProfilesAsync()).RunProcessAsync($"export {variables}; actorctl backup verify {Place}");
        result.FailedWith(ActorCtl.Failed, "backup.json is missing");
        Assert.StartsWith(TestS3Server.TemporaryKey + "/", _s3.LastScope, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_AWS_profile_is_one_line()
    {
        if (OperatingSystem.IsWindows()) return;
        var result = await (await WithProfilesAsync()).RunProcessAsync($"export AWS_PROFILE=missing; actorctl backup verify {Place}");
        result.FailedWith(ActorCtl.Failed, Place, "missing");
        Assert.Single(result.Errors.TrimEnd().Split('\n'));
    }

    CommandLine WithKey(string key = TestS3Server.AccessKey) => new(node.Address)
    {
        Variables = new()
        {
            ["AWS_ENDPOINT_URL_S3"] = _s3.Url,
            ["AWS_ACCESS_KEY_ID"] = key,
            ["AWS_SECRET_ACCESS_KEY"] = "secret",
            ["AWS_REGION"] = "eu-north-1",
        },
    };

    async Task<CommandLine> WithProfilesAsync()
    {
        var cache = Directory.CreateDirectory(Path.Combine(_home, ".aws", "sso", "cache")).FullName;
        await File.WriteAllTextAsync(Path.Combine(_home, "identity"), "web-identity-token");
        await File.WriteAllTextAsync(
            Path.Combine(cache, Convert.ToHexStringLower(SHA1.HashData("company"u8)) + ".json"),
            $$"""{"accessToken":"a","expiresAt":"2099-01-01T00:00:00Z","region":"eu-north-1","startUrl":"{{_s3.Url}}/start"}""");
        await File.WriteAllTextAsync(Path.Combine(_home, ".aws", "config"), $"""
            [profile source]
            aws_access_key_id = source
            aws_secret_access_key = secret
            [profile role]
            role_arn = {Role}
            source_profile = source
            [profile sso]
            sso_session = company
            sso_account_id = 123456789012
            sso_role_name = backup
            [sso-session company]
            sso_region = eu-north-1
            sso_start_url = {_s3.Url}/start
            """);
        // The proxy keeps a request on this machine even if the SDK ignores the endpoint.
        return new CommandLine(node.Address)
        {
            Variables = new()
            {
                ["HOME"] = _home,
                ["AWS_REGION"] = "eu-north-1",
                ["AWS_ENDPOINT_URL"] = _s3.Url,
                ["https_proxy"] = _s3.Url,
                ["HTTPS_PROXY"] = _s3.Url,
                ["no_proxy"] = "127.0.0.1",
                ["NO_PROXY"] = "127.0.0.1",
            },
        };
    }
}

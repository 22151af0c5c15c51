using System.Text.Json;
using ActorCluster.Cli;
using ActorCluster.Client.Backups;
using ActorCluster.Sql.Tests.Fixture;
using ActorCluster.Tests.Upgrades;

namespace ActorCluster.Sql.Tests;

/// <summary>Reads the continuous backup that release 0.5.0 wrote.</summary>
[Collection(TestServers.Name)]
public class ReleaseTests
{
    const string PortVariable = "TEST_S3_PORT";

    readonly TestServers _servers;
    readonly string _folder;
    readonly DateTimeOffset _afterEarlyRound;

    public ReleaseTests(TestServers servers)
    {
        var directory = servers.NewFolder();
        _servers = servers;
        _afterEarlyRound = ReleaseData.Extract<JsonElement>("0.5.0", "three", directory).GetProperty("AfterEarlyRound").GetDateTimeOffset();
        _folder = Path.Combine(directory, "archive");
    }

    [Fact]
    public Task An_archive_of_release_0_5_is_read_from_a_folder() => CheckAsync(_folder, []);

    [S3Fact]
    public async Task An_archive_of_release_0_5_is_read_from_S3()
    {
        var url = $"s3://backups/{Guid.NewGuid():N}";
        var variables = new Dictionary<string, string>
        {
            ["AWS_ENDPOINT_URL_S3"] = $"http://127.0.0.1:{Environment.GetEnvironmentVariable(PortVariable)}",
            ["AWS_REGION"] = "us-east-1",
            ["AWS_ACCESS_KEY_ID"] = "test",
            ["AWS_SECRET_ACCESS_KEY"] = "test-secret",
        };
        using var bucket = CloudPlaces.Open(url, variables.GetValueOrDefault);
        foreach (var file in Directory.GetFiles(_folder))
        {
            await using var upload = await bucket.CreateAsync(Path.GetFileName(file), Soon);
            await upload.WriteAsync(await File.ReadAllBytesAsync(file));
        }

        await CheckAsync(url, variables);
    }

    async Task CheckAsync(string archive, Dictionary<string, string> variables)
    {
        foreach (var database in await _servers.CreateEachAsync())
        {
            await CopyAsync(database, BackupPoint.Format(_afterEarlyRound));
            Assert.Equal(["[1,2]"], await database.JsonAsync("SELECT amounts FROM stored_purchases WHERE identity = '鍵'"));
            await database.ExpectAsync("SELECT identity, frames FROM stored_renderer", "early|1");

            Assert.DoesNotContain(MirrorLines.FullLoad, await CopyAsync(database, "0s ago"));
            Assert.Equal(["[1,2,3,4]"], await database.JsonAsync("SELECT amounts FROM stored_purchases WHERE identity = '鍵'"));
            await database.ExpectAsync("SELECT identity, value_json FROM stored_visitor_entries ORDER BY 1", "early|\"first\"", "late|\"first\"");
            await database.ExpectAsync(
                "SELECT DISTINCT status FROM workflow_stored_order ORDER BY 1",
                "Canceled", "Completed", "Failed", "NotStarted", "Paused", "Running", "Terminated");
        }

        async Task<string> CopyAsync(TestDatabase database, string at)
        {
            var (code, output) = await Commands.RunAsync(["mirror", archive, "--to", database.To, "--at", at, "--workflow-payloads"], variables);
            Assert.True(code == ActorCtl.Done, output);
            return output;
        }
    }

    sealed class S3FactAttribute : FactAttribute
    {
        public S3FactAttribute()
        {
            if (Environment.GetEnvironmentVariable(PortVariable) is null) Skip = $"{PortVariable} names no S3 server; .ci/checks/s3 starts one";
        }
    }
}

using ActorCluster.Client.Backups;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Cli.Tests.Places;

/// <summary>Cloud locations on real servers, with a faulty network and wrong settings.</summary>
public sealed class CloudFaultTests
{
    const int MiB = 1024 * 1024;

    public static TheoryData<string> Kinds => new(CloudServer.Running);

    [CloudTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_writer_whose_response_is_lost_learns_whether_it_created_the_file(string kind)
    {
        await using var server = CloudServer.Connect(kind);

        server.Relay.LoseResponseTo("/point HTTP");
        Assert.True(await server.Open().TryCreateAsync("point", new byte[] { 1 }, Soon));
        Assert.True(server.Relay.HasLostResponse);

        server.Relay.LoseResponseTo("/point HTTP");
        Assert.False(await server.Open().TryCreateAsync("point", new byte[] { 1 }, Soon));
    }

    [CloudTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_large_file_is_transferred_in_parts_and_is_invisible_until_it_is_complete(string kind)
    {
        await using var server = CloudServer.Connect(kind);
        var place = server.Open();
        await using (var upload = await place.CreateAsync("data", Soon))
        {
            await upload.WriteAsync(new byte[20 * MiB]);
            Assert.InRange(server.Relay.SentBytes, 16 * MiB, 17 * MiB);
            Assert.False(await place.ExistsAsync("data", Soon));
            Assert.Empty(await place.ListAsync("", Soon).ToListAsync());
        }

        await using var download = await place.OpenAsync("data", Soon);
        await download.ReadExactlyAsync(new byte[MiB]);
        Assert.InRange(server.Relay.ReceivedBytes, MiB, 5 * MiB);
    }

    [CloudTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_canceled_upload_leaves_neither_a_file_nor_parts(string kind)
    {
        await using var server = CloudServer.Connect(kind);
        var place = server.Open();
        foreach (var size in new[] { 1, 9 * MiB })
        {
            using var cancel = new CancellationTokenSource();
            var upload = await place.CreateAsync("data", cancel.Token);
            await upload.WriteAsync(new byte[size]);
            Assert.Equal(size > 1, await server.HasPartsAsync());

            await cancel.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => upload.DisposeAsync().AsTask());
            Assert.False(await place.ExistsAsync("data", Soon));
            Assert.False(await server.HasPartsAsync());
        }
    }

    [CloudTheory]
    [MemberData(nameof(Kinds))]
    public async Task An_upload_with_a_failed_part_is_never_completed(string kind)
    {
        await using var server = CloudServer.Connect(kind);
        var place = server.Open();
        var upload = await place.CreateAsync("data", Soon);
        await upload.WriteAsync(new byte[9 * MiB]);

        server.Relay.Breaks = "PUT /";
        var failure = await Assert.ThrowsAsync<BackupException>(() => upload.WriteAsync(new byte[8 * MiB]).AsTask());
        server.Relay.Breaks = null;

        Assert.Same(failure, await Assert.ThrowsAsync<BackupException>(() => upload.DisposeAsync().AsTask()));
        Assert.False(await place.ExistsAsync("data", Soon));
        Assert.False(await server.HasPartsAsync());
    }

    [CloudTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_file_whose_source_fails_is_never_completed(string kind)
    {
        await using var server = CloudServer.Connect(kind);
        var place = server.Open();

        await Assert.ThrowsAsync<InvalidDataException>(() => BackupFile.WriteAsync<bool>(place, "data", async upload =>
        {
            await upload.WriteAsync(new byte[9 * MiB]);
            throw new InvalidDataException();
        }, Soon));

        Assert.False(await place.ExistsAsync("data", Soon));
        Assert.False(await server.HasPartsAsync());
    }

    [CloudTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_request_to_a_hanging_server_times_out_and_the_next_one_succeeds(string kind)
    {
        await using var server = CloudServer.Connect(kind);
        var time = new FakeTimeProvider();
        var place = server.Open(time: time);
        server.Relay.Hangs = true;
        var exists = place.ExistsAsync("data", Soon).AsTask();
        await UntilAsync(() => server.Relay.SentBytes > 0);

        time.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal($"{place}: the request timed out after 30 s", (await Assert.ThrowsAsync<BackupException>(() => exists)).Message);
        server.Relay.Hangs = false;
        Assert.False(await place.ExistsAsync("data", Soon));
    }

    [CloudTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_missing_bucket_and_a_wrong_secret_are_errors_and_not_missing_files(string kind)
    {
        await using var server = CloudServer.Connect(kind);
        (IArchivePlace Place, string Cause)[] cases =
        [
            (server.Open(bucket: "nowhere"), kind == "s3" ? "NoSuchBucket" : "ContainerNotFound"),
            (server.Open(secret: "wrong-secret"), "HTTP 403"),
        ];
        foreach (var (place, cause) in cases)
        {
            Func<Task>[] requests =
            [
                () => place.ExistsAsync("data", Soon).AsTask(),
                () => place.OpenAsync("data", Soon).AsTask(),
                () => place.ListAsync("", Soon).ToListAsync().AsTask(),
            ];
            foreach (var request in requests)
            {
                var error = await Assert.ThrowsAsync<BackupException>(request);
                Assert.StartsWith($"{place}: ", error.Message, StringComparison.Ordinal);
                Assert.Contains(cause, error.Message, StringComparison.Ordinal);
                Assert.DoesNotMatch("\n|wrong-secret", error.Message);
            }
        }
    }

    sealed class CloudTheoryAttribute : TheoryAttribute
    {
        public CloudTheoryAttribute() => Skip = CloudServer.Running.Any() ? null : "This test needs the server of .ci/checks/s3 or .ci/checks/azure.";
    }
}

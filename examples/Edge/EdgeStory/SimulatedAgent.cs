using System.Diagnostics;

namespace EdgeStory;

/// <summary>An acknowledged heartbeat.</summary>
/// <param name="At">The time at which the heartbeat was sent.</param>
/// <param name="Took">The time until the response, including retries on other nodes.</param>
readonly record struct Beat(TimeSpan At, TimeSpan Took);

/// <summary>Sends the requests of an agent and its device without running any functions.</summary>
sealed class SimulatedAgent
{
    const int LargestBatch = 1000;

    readonly Api _api;
    readonly string _node;
    readonly string _token;
    readonly RegisteredDevice _device;
    readonly int _batchSize;
    readonly DateTimeOffset _firstRecord;
    readonly List<Beat> _beats = [];
    readonly List<TimeSpan> _putOff = [];

    SimulatedAgent(Api api, RegisteredNode node, RegisteredDevice device, int batchSize, DateTimeOffset firstRecord) =>
        (_api, _node, _token, _device, _batchSize, _firstRecord) = (api, node.Node.Id, node.Token, device, batchSize, firstRecord);

    public IReadOnlyList<Beat> Beats => _beats;

    /// <summary>The number of acknowledged telemetry records.</summary>
    public int Records { get; private set; }

    /// <summary>The times at which the control plane deferred a batch because it was busy.</summary>
    public IReadOnlyList<TimeSpan> PutOff => _putOff;

    /// <summary>The number of records not yet acknowledged. The device produces one batch per heartbeat.</summary>
    int Unsent => (_beats.Count * _batchSize) - Records;

    public static async Task<SimulatedAgent> RegisterAsync(Api api, int number, int batchSize, CancellationToken ct)
    {
        var region = $"region-{number % 10}";
        var node = await api.PostAsync<RegisteredNode>("nodes/register", new RegisterNode($"agent-{number:D5}", region), ct);
        var device = await api.PostAsync<RegisteredDevice>("devices/register", new RegisterDevice($"device-{number:D5}", "simulated", region), ct);
        return new SimulatedAgent(api.OfAgent(number), node, device, batchSize, DateTimeOffset.UnixEpoch.AddSeconds(number));
    }

    public async Task LiveAsync(Stopwatch clock, TimeSpan first, TimeSpan period, TimeSpan end, CancellationToken ct)
    {
        for (var due = first; due < end || Unsent > 0; due += period)
        {
            if (due > end + Load.LongestBacklog)
                throw new StoryException($"device {_device.DeviceId} still has {Unsent} records that no node accepts");
            if (due - clock.Elapsed is var wait && wait > TimeSpan.Zero) await Task.Delay(wait, ct);
            if (due < end) await BeatAsync(clock, ct);
            if (Unsent > 0 && !await OfferRecordsAsync(ct)) _putOff.Add(clock.Elapsed);
        }
    }

    async Task BeatAsync(Stopwatch clock, CancellationToken ct)
    {
        var sent = clock.Elapsed;
        // CpuPercent carries the heartbeat's sequence number, so that the final check can identify it.
        await _api.PostAsync<HeartbeatReply>($"nodes/{_node}/heartbeat", new Heartbeat { CpuPercent = _beats.Count + 1 }, ct, _token);
        _beats.Add(new Beat(sent, clock.Elapsed - sent));
    }

    /// <returns>False if the control plane is busy. The records then join the next batch, which costs much less than a separate request.</returns>
    async Task<bool> OfferRecordsAsync(CancellationToken ct)
    {
        var batch = new TelemetryBatch(_device.DeviceId, [.. Enumerable.Range(Records, Math.Min(Unsent, LargestBatch)).Select(RecordOf)]);
        if (await _api.OfferAsync<TelemetryReply>("sync/telemetry", batch, _device.Token, ct) is not { } reply) return false;
        if (!reply.Success) throw new StoryException($"telemetry was rejected: {reply.Errors!.First()}");
        Records += reply.Inserted;
        return true;
    }

    /// <summary>Creates a record. Timestamps are evenly spaced from a start time that differs per device.</summary>
    TelemetryRecord RecordOf(int number) => new("t1", _firstRecord + (Load.Period * number / _batchSize), "celsius", number);

    /// <exception cref="StoryException">Acknowledged data is missing.</exception>
    public async Task CheckAsync(Api api, CancellationToken ct)
    {
        var node = await api.GetAsync<NodeInfo>($"nodes/{_node}", ct);
        if (node.CpuPercent != _beats.Count)
            throw new StoryException($"heartbeat {_beats.Count} of node {_node} is lost; found {node.CpuPercent}");
        var found = 0;
        for (var from = ""; from is not null;)
        {
            var page = await api.GetAsync<Page<TelemetryRecord>>($"devices/{_device.DeviceId}/telemetry?limit=100{from}", ct);
            if (page.Data.Where((record, i) => record.Value != found + i).Any()) break;
            (found, from) = (found + page.Data.Count, page.Next is null ? null : $"&from={Uri.EscapeDataString(page.Next)}");
        }

        if (found != Records) throw new StoryException($"device {_device.DeviceId} has {Records} acknowledged records, but {found} are stored");
    }
}

using System.Diagnostics;

namespace EdgeStory;

/// <summary>A heartbeat that was acknowledged.</summary>
/// <param name="At">When it was due.</param>
/// <param name="Took">Until its answer, repeats at other nodes included.</param>
readonly record struct Beat(TimeSpan At, TimeSpan Took);

/// <summary>Says what an agent and its device say, without running anything.</summary>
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

    /// <summary>Of telemetry, that were acknowledged.</summary>
    public int Records { get; private set; }

    /// <summary>When the control plane had no room for a batch.</summary>
    public IReadOnlyList<TimeSpan> PutOff => _putOff;

    /// <summary>The device measures a batch for each heartbeat.</summary>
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
            if (due > end + Load.LongestBacklog) throw new StoryException($"device {_device.DeviceId} still has {Unsent} records that nobody takes");
            if (due - clock.Elapsed is var wait && wait > TimeSpan.Zero) await Task.Delay(wait, ct);
            if (due < end) await BeatAsync(clock, ct);
            if (Unsent > 0 && !await OfferRecordsAsync(ct)) _putOff.Add(clock.Elapsed);
        }
    }

    async Task BeatAsync(Stopwatch clock, CancellationToken ct)
    {
        var sent = clock.Elapsed;
        // The number of the heartbeat is its message, by which it is found again.
        await _api.PostAsync<HeartbeatReply>($"nodes/{_node}/heartbeat", new Heartbeat { CpuPercent = _beats.Count + 1 }, ct, _token);
        _beats.Add(new Beat(sent, clock.Elapsed - sent));
    }

    /// <returns>False: the control plane is busy. The records go with the next ones, which costs it much less than a request of their own.</returns>
    async Task<bool> OfferRecordsAsync(CancellationToken ct)
    {
        var batch = new TelemetryBatch(_device.DeviceId, [.. Enumerable.Range(Records, Math.Min(Unsent, LargestBatch)).Select(RecordOf)]);
        if (await _api.OfferAsync<TelemetryReply>("sync/telemetry", batch, _device.Token, ct) is not { } reply) return false;
        if (!reply.Success) throw new StoryException($"telemetry was refused: {reply.Errors!.First()}");
        Records += reply.Inserted;
        return true;
    }

    /// <summary>Measured at even intervals, from a time on that differs from device to device.</summary>
    TelemetryRecord RecordOf(int number) => new("t1", _firstRecord + (Load.Period * number / _batchSize), "celsius", number);

    /// <exception cref="StoryException">Something that was acknowledged is not there.</exception>
    public async Task CheckAsync(Api api, CancellationToken ct)
    {
        var node = await api.GetAsync<NodeInfo>($"nodes/{_node}", ct);
        if (node.CpuPercent != _beats.Count)
            throw new StoryException($"heartbeat {_beats.Count} of node {_node} is lost: {node.CpuPercent} is there");
        var found = 0;
        for (var from = ""; from is not null;)
        {
            var page = await api.GetAsync<Page<TelemetryRecord>>($"devices/{_device.DeviceId}/telemetry?limit=100{from}", ct);
            if (page.Data.Where((record, i) => record.Value != found + i).Any()) break;
            (found, from) = (found + page.Data.Count, page.Next is null ? null : $"&from={Uri.EscapeDataString(page.Next)}");
        }

        if (found != Records) throw new StoryException($"device {_device.DeviceId} has {Records} acknowledged records, and {found} are there");
    }
}

using System.Globalization;
using System.Text.Json.Nodes;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A number in a key or in a grain of the built-in kind <c>counter</c>, which is accessed through the HTTP API of a chosen node.</summary>
sealed record HttpCounter(string Name, bool IsGrain)
{
    string Path => IsGrain ? $"/v1/grains/counter/{Name}" : $"/v1/kv/{Name}";

    /// <summary>Returns the value, or null if the request fails.</summary>
    public async Task<long?> ReadAsync(NodeProcess node, int deadlineMs)
    {
        if (IsGrain) return Number(await node.Http.SendAsync(HttpMethod.Post, $"{Path}/CounterGet", new StringContent("{}"), deadlineMs), "value");
        var response = await node.Http.GetAsync(Name, deadlineMs);
        if (response.IsNotFound) return 0;
        return response.IsOk ? long.Parse(response.Body, CultureInfo.InvariantCulture) : null;
    }

    /// <summary>Adds one and returns the sum, or null if the request fails.</summary>
    public async Task<long?> IncrementAsync(NodeProcess node, int deadlineMs) => Number(await AddAsync(node, 1, deadlineMs), "value");

    /// <summary>Returns the partition that stores the number, or null if the request fails.</summary>
    public async Task<long?> PartitionAsync(NodeProcess node) => Number(
        await (IsGrain ? node.Http.SendAsync(HttpMethod.Get, Path, null, HttpNode.LongDeadlineMs) : AddAsync(node, 0, HttpNode.LongDeadlineMs)),
        "partition");

    public override string ToString() => Path;

    // Protobuf's JSON mapping can omit a zero.
    static long? Number(Answer response, string property) =>
        response.IsOk ? long.Parse(JsonNode.Parse(response.Body)![property]?.ToString() ?? "0", CultureInfo.InvariantCulture) : null;

    Task<Answer> AddAsync(NodeProcess node, int amount, int deadlineMs) => IsGrain
        ? node.Http.SendAsync(HttpMethod.Post, $"{Path}/CounterAdd", new StringContent($$"""{"amount":{{amount}}}"""), deadlineMs)
        : node.Http.SendAsync(HttpMethod.Patch, $"{Path}?add={amount}", new ByteArrayContent([]), deadlineMs);
}

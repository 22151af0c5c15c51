using System.Net.Http.Json;
using ActorCluster.Testing.Commands;
using Application;

namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>Controls a client process that runs the application's <c>LoadDriver</c>.</summary>
sealed class LoadClient : IDisposable
{
    readonly ApplicationProcess _process;

    public LoadClient(int number, string assembly, IEnumerable<string> seeds)
    {
        var address = Ports.TakeAddress();
        string[] arguments = [$"--Urls=http://{address}", $"--Seeds={string.Join(',', seeds)}", $"--FirstOperation={number}000000"];
        _process = new($"client {number}", assembly, address, arguments);
    }

    public bool IsStopped { get; private set; }

    public Task WaitUntilServingAsync() => _process.WaitUntilServingAsync("acknowledged");

    /// <summary>Waits until a number of further operations are acknowledged.</summary>
    public async Task WaitForOperationsAsync(int count)
    {
        var goal = await GetAsync<int>("acknowledged") + count;
        await Eventually.HoldsAsync(
            ApplicationCluster.Timeout,
            async () => await GetAsync<int>("acknowledged") is var now && now >= goal ? null : $"only {now} of {goal} operations are acknowledged",
            () => _process.Log);
    }

    public Task<List<Attempt>> ReadAttemptsAsync() => GetAsync<List<Attempt>>("attempts");

    public Task<List<Effect>> ReadEffectsAsync() => GetAsync<List<Effect>>("effects");

    /// <summary>Stops the load, waits for the operations in flight, and returns all attempts.</summary>
    public async Task<List<Attempt>> StopLoadAsync()
    {
        using var response = await _process.Http.PostAsync("stop", null);
        response.EnsureSuccessStatusCode();
        IsStopped = true;
        return await ReadAttemptsAsync();
    }

    public void Dispose() => _process.Dispose();

    async Task<T> GetAsync<T>(string path)
    {
        using var response = await _process.Http.GetAsync(path);
        Assert.True(response.IsSuccessStatusCode, $"GET {path} returned {response.StatusCode}:\n{_process.Log}");
        return (await response.Content.ReadFromJsonAsync<T>())!;
    }
}

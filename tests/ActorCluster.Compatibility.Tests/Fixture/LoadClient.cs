using System.Net.Http.Json;
using Application;

namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>Controls a client process that runs the application's <c>LoadDriver</c>.</summary>
sealed class LoadClient
{
    public LoadClient(int number, string assembly, IEnumerable<string> seeds)
    {
        var address = Ports.TakeAddress();
        string[] arguments = [$"--Urls=http://{address}", $"--Seeds={string.Join(',', seeds)}", $"--FirstOperation={number}000000"];
        Process = new($"client {number}", assembly, address, arguments);
    }

    public ApplicationProcess Process { get; }

    public bool IsStopped { get; private set; }

    public Task WaitUntilServingAsync() => Process.WaitUntilServingAsync("acknowledged?further=0");

    /// <summary>Waits until a number of further operations are acknowledged.</summary>
    public Task WaitForOperationsAsync(int count) => GetAsync<int>($"acknowledged?further={count}");

    /// <summary>Lowers the rate of operations to a quarter, or restores it.</summary>
    public Task ThrottleAsync(bool isThrottled) => PostAsync($"throttle?isThrottled={isThrottled}");

    public Task<List<Attempt>> ReadAttemptsAsync() => GetAsync<List<Attempt>>("attempts");

    public Task<List<Effect>> ReadEffectsAsync() => GetAsync<List<Effect>>("effects");

    /// <summary>Stops the load, waits for the operations in flight, and returns all attempts.</summary>
    public async Task<List<Attempt>> StopLoadAsync()
    {
        await PostAsync("stop");
        IsStopped = true;
        return await ReadAttemptsAsync();
    }

    async Task PostAsync(string path)
    {
        using var response = await Process.Http.PostAsync(path, null);
        response.EnsureSuccessStatusCode();
    }

    async Task<T> GetAsync<T>(string path)
    {
        using var response = await Process.Http.GetAsync(path);
        Assert.True(response.IsSuccessStatusCode, $"GET {path} returned {response.StatusCode}:\n{Process.Log()}");
        return (await response.Content.ReadFromJsonAsync<T>())!;
    }
}

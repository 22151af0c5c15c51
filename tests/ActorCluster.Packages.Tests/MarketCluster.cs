using System.Net.Http.Json;
using System.Text.Json;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

/// <summary>The application in the folder Market, built from the packages and running as three nodes and a client.</summary>
public sealed class MarketCluster(Installation installed) : IAsyncLifetime
{
    const string Client = "client";
    const int PartitionsPerNode = 2;

    static readonly string[] Nodes = ["n1", "n2", "n3"];

    readonly string _folder = installed.Folder("Market");
    readonly HttpClient _http = new() { Timeout = TimeSpan.FromMinutes(5) };
    readonly Dictionary<string, string> _urls = Callers.ToDictionary(name => name, _ => $"http://{Ports.TakeAddress()}");
    readonly Dictionary<string, ChildProcess> _processes = [];

    public static string Source => Path.Combine(Build.RepositoryRoot, "tests", "ActorCluster.Packages.Tests", "Market");

    /// <summary>The names of the processes that run the checks.</summary>
    public static IReadOnlyList<string> Callers => [.. Nodes, Client];

    /// <summary>The last lines that each process has logged.</summary>
    public string Logs => string.Concat(_processes.Select(p => $"\n{p.Key} logged:\n{string.Join('\n', p.Value.Lines.TakeLast(20))}"));

    public async Task InitializeAsync()
    {
        await BuildAsync();
        var (addresses, dynamoDb) = (Ports.TakeAddresses(Nodes.Length), Ports.TakeAddresses(Nodes.Length));
        var seeds = string.Join(',', addresses);
        foreach (var (name, address, endpoint) in Nodes.Zip(addresses, dynamoDb))
        {
            string[] settings =
            [
                $"Name={name}", $"Listen={address}", $"Seeds={seeds}", $"Roles=role-{name}", $"Zone=zone-{name}", $"DynamoDb={endpoint}",
                $"DataDirectory={installed.Folder($"market-data/{name}")}", $"BackupTo={installed.Folder("market-backup")}",
                $"Partitions={PartitionsPerNode * Nodes.Length}",
            ];
            Start(name, "Market.Host", endpoint, [$"--Market:IsCanary={name == "n3"}", .. settings.Select(setting => $"--ActorCluster:{setting}")]);
        }

        Start(Client, "Market.Client", dynamoDb[0], [$"--Seeds={seeds}"]);
        foreach (var process in _processes.Values) await process.LineAsync("Application started");
        await WaitForBalanceAsync();
    }

    public Task DisposeAsync()
    {
        foreach (var process in _processes.Values) process.Dispose();
        _http.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Runs a check in the process of a caller.</summary>
    /// <returns>The failure, or null if the check has passed.</returns>
    public async Task<string?> CheckAsync(string feature, string caller)
    {
        try
        {
            using var response = await _http.PostAsync($"{_urls[caller]}/checks/{feature}", content: null);
            var text = await response.Content.ReadAsStringAsync();
            return text == "passed" ? null : $"{response.StatusCode}: {text}";
        }
        catch (HttpRequestException e)
        {
            return e.ToString();
        }
    }

    public Task RunAsync(string project) => Command.RunAsync(_folder, "dotnet", AssemblyOf(project));

    async Task BuildAsync()
    {
        foreach (var file in Directory.GetFiles(Source, "*", SearchOption.AllDirectories))
        {
            var copy = new FileInfo(Path.Combine(_folder, Path.GetRelativePath(Source, file)));
            copy.Directory!.Create();
            File.Copy(file, copy.FullName);
        }

        File.Copy(Path.Combine(Build.RepositoryRoot, "Directory.Packages.props"), Path.Combine(_folder, "Directory.Packages.props"));

        // A local build writes the contract files, which a build server would report as missing.
        await installed.Sdk.RunAsync(_folder, "build", "-c", "Release", "-p:CI=false", $"-p:ActorClusterVersion={Build.Version}");
        PrecompiledLibraries.Replace(_folder);
    }

    string AssemblyOf(string project) => Path.Combine(_folder, project, "bin", "Release", "net10.0", $"{project}.dll");

    void Start(string name, string project, string dynamoDb, string[] arguments)
    {
        string[] commandLine =
        [
            "dotnet", AssemblyOf(project), $"--urls={_urls[name]}", "--Logging:LogLevel:Default=Warning",
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime=Information", $"--Market:DynamoDb=http://{dynamoDb}",
            $"--Market:Backup={installed.Folder("market-backup")}", .. _urls.Select(url => $"--Market:Web:{url.Key}={url.Value}"), .. arguments,
        ];
        _processes[name] = new ChildProcess(name, commandLine)
        {
            WorkingDirectory = Path.Combine(_folder, project),
            Timeout = _http.Timeout,
            // The AWS SDK must not look for a region or credentials outside of this machine.
            Variables = { ["AWS_EC2_METADATA_DISABLED"] = "true", ["AWS_REGION"] = "us-east-1" },
        };
        _processes[name].Start();
    }

    /// <summary>Waits until the nodes lead equally many partitions. Calls then cross the network, and no leader moves during a check.</summary>
    async Task WaitForBalanceAsync()
    {
        using var timeout = new CancellationTokenSource(_http.Timeout);
        while (true)
        {
            var view = await _http.GetFromJsonAsync<JsonElement>($"{_urls[Nodes[0]]}/cluster/v1/members");
            var members = view.GetProperty("members").EnumerateArray();
            if (members.Count(member => member.GetProperty("leads").GetInt32() == PartitionsPerNode) == Nodes.Length) return;
            Assert.False(timeout.IsCancellationRequested, $"The leaders are not balanced: {view}{Logs}");
            await Task.Delay(200);
        }
    }
}

using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Playwright;

namespace ActorCluster.Dashboard.Tests;

/// <summary>One node in this process, and one browser window in which an operator is signed in. The tests of a collection use them in turn.</summary>
public sealed class OperatorSession : IAsyncLifetime
{
    public const string Name = "operator session";

    readonly LocalBrowser _browser = new();
    readonly HttpClient _http = new();
    ServedDashboard _node = null!;
    BrowserWindow? _window;
    string _token = "";

    public ActorClusterClient Client { get; private set; } = null!;

    /// <summary>Gets the recipients whose mail no longer fails, with the number of their deliveries.</summary>
    public ConcurrentDictionary<string, int> Delivered { get; } = new(StringComparer.Ordinal);

    public async Task InitializeAsync()
    {
        _node = await ServedDashboard.StartAsync(
            more: node => (node.Partitions, node.RequestTimeout, node.DeadLetterAfter) = (2, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(50)),
            kinds: kinds => RentalWorkflow.AddTo(kinds.Add<ParcelGrain>("parcel").Add("mail", () => new MailGrain(Delivered))));
        await using var first = await _node.ConnectAsync();
        _token = await first.Access.CreateAsync("me", AccessRole.Operator);
        Client = await ActorClusterClient.ConnectAsync([_node.Address], new() { RequestTimeout = ProcessCluster.Patience, Token = _token });
        (_http.BaseAddress, _http.DefaultRequestHeaders.Authorization) = (_node.Dashboard, new("Bearer", _token));
    }

    /// <summary>Loads the page again, without the routes of an earlier test, and opens a view.</summary>
    public async Task<BrowserWindow> OpenAsync(string view)
    {
        if (_window is null)
        {
            _window = await _browser.OpenAsync(_node.Dashboard);
            await _window.ShowsAsync("#live", "Signed out");
            await _window.SubmitAsync("#sign-in", _token);
            await _window.ShowsAsync("#live", "Live");
        }

        await _window.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
        await _window.Page.GotoAsync("about:blank");
        await _window.Page.GotoAsync($"{_node.Dashboard}#/{view}");

        // The warning about dead letters appears and clears with a delay, and would move a button between two clicks.
        await _window.Page.EvalOnSelectorAsync("#problems", "problems => { problems.hidden = true; }");
        await _window.ShowsAsync("#live", "Live");
        return _window;
    }

    /// <summary>Sends a request that must succeed, and returns the body of its response.</summary>
    public async Task<string> SendAsync(string method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return text;
    }

    /// <summary>Replaces all dead letters with one for each recipient.</summary>
    public async Task FailMailAsync(params string[] recipients)
    {
        foreach (var letter in (await Client.DeadLetters.ListAsync()).Letters) await Client.DeadLetters.DiscardAsync(letter.Id);
        await AddLettersAsync(recipients);
    }

    public async Task AddLettersAsync(params string[] recipients)
    {
        await Task.WhenAll(recipients.Select(recipient => Client.Grains.CallAsync<Empty>("mail", recipient, new Empty())));
        await UntilAsync(LettersAsync, all => !recipients.Except(all, StringComparer.Ordinal).Any());
    }

    public async Task<string[]> LettersAsync() =>
        [.. (await Client.DeadLetters.ListAsync()).Letters.Select(letter => letter.Identity).Order(StringComparer.Ordinal)];

    public async Task DisposeAsync()
    {
        try
        {
            if (_window is not null) await _window.DisposeAsync();
        }
        finally
        {
            _http.Dispose();
            await _browser.DisposeAsync();
            await Client.DisposeAsync();
            await _node.DisposeAsync();
        }
    }

    sealed class MailGrain : ReplicatedGrain<CounterState>
    {
        public MailGrain(ConcurrentDictionary<string, int> delivered)
        {
            On<Empty>(_ => Send("mail", Identity, new StringValue { Value = Identity }));
            On<StringValue>(mail =>
            {
                if (!delivered.ContainsKey(mail.Value)) throw new InvalidOperationException($"Cannot send to {mail.Value}");
                delivered[mail.Value]++;
            });
        }
    }
}

[CollectionDefinition(OperatorSession.Name)]
public sealed class OperatorSessionCollection : ICollectionFixture<OperatorSession>;

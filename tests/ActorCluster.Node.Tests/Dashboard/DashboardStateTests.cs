using System.Text;
using System.Text.Json;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Membership;
using ActorCluster.Web.Dashboard;

namespace ActorCluster.Node.Tests.Dashboard;

/// <summary>Tests the updates that the dashboard receives, and their timing.</summary>
public class DashboardStateTests
{
    readonly ManualTime _time = new();
    readonly SimulatedMembers _cluster = new(members: 4, partitions: 8);
    readonly DashboardState _look;

    public DashboardStateTests()
    {
        _time.Advance(TimeSpan.FromDays(1));
        _look = new DashboardState(_cluster, _time);
    }

    [Fact]
    public void The_full_state_is_sent_once_and_then_only_changes()
    {
        Look();
        Look(); // the members have responded
        Assert.Equal(0, Told().GetProperty("load").GetArrayLength()); // one sample does not give a rate
        var all = Told(all: true);
        Assert.Equal(4, all.GetProperty("members").GetArrayLength());
        Assert.Equal(8, all.GetProperty("groups").GetArrayLength());
        Assert.Equal(400, all.GetProperty("cluster").GetProperty("loadedGrains").GetInt32());
        Assert.DoesNotContain("counter", all.GetRawText(), StringComparison.Ordinal); // A token for another kind reads the same stream.

        Look();
        var nothing = Told();
        Assert.Equal(0, nothing.GetProperty("members").GetArrayLength());
        Assert.Equal(0, nothing.GetProperty("groups").GetArrayLength());
        Assert.Equal(1, nothing.GetProperty("load").GetArrayLength());

        _cluster.Known.Members_[2].State = MemberState.Unreachable;
        _cluster.Known.Members_[2].Evidence = "it missed three probes";
        _cluster.Map.Partitions_[2].Leader = 4;
        Look();
        var lost = Told();
        var member = Assert.Single(lost.GetProperty("members").EnumerateArray());
        Assert.Equal(
            ("n3", "Unreachable", "it missed three probes"),
            (member.GetProperty("name").GetString(), member.GetProperty("state").GetString(), member.GetProperty("evidence").GetString()));
        var group = Assert.Single(lost.GetProperty("groups").EnumerateArray());
        Assert.Equal((2, 4), (group.GetProperty("partition").GetInt32(), group.GetProperty("leader").GetInt32()));

        _cluster.Known.Members_.RemoveAt(2);
        Look();
        Assert.Equal(3, Assert.Single(Told().GetProperty("gone").GetProperty("members").EnumerateArray()).GetInt32());
    }

    [Fact]
    public void Requests_of_all_members_are_aggregated_into_rates_and_percentiles()
    {
        Look();
        Look();
        Look();
        _cluster.Work(busy: 8, entries: 300);
        Look(seconds: 0); // polls the members
        Look(seconds: 2); // reads the responses; the rate uses the time between two of them
        var load = Told().GetProperty("load")[0];
        Assert.Equal(1200, load[1].GetDouble()); // 8 × 3 replicas × 100 reads in 2 s
        Assert.Equal(1200, load[4].GetDouble());
        Assert.InRange(load[6].GetDouble(), 2.4, 3.0); // bucket 30 ends at 2.9 ms
        Assert.Equal(JsonValueKind.Null, load[8].ValueKind); // no grain was called
        Assert.Equal(150, Told(all: true).GetProperty("groups")[0].GetProperty("entries").GetDouble());
    }

    [Fact]
    public void A_starting_node_reports_only_that_it_is_starting()
    {
        var look = new DashboardState(new StartingNode(), _time);
        look.Step();
        var told = Read(look.Tell(all: true));
        Assert.Equal("n1 is starting", told.GetProperty("starting").GetString());
        Assert.False(told.TryGetProperty("members", out _));
    }

    [Fact]
    public void Events_that_all_members_see_are_taken_from_this_node_only()
    {
        var feed = new EventFeed();
        feed.Begin();
        NodeEvent lost = new() { Id = 1, Number = 1, Topic = EventTopic.Members, Text = "n3 is unreachable" }, leads =
            new() { Id = 2, Number = 2, Topic = EventTopic.Leaders, Partitions = { 7, 5 } };
        feed.Take(1, "n1", isSelf: true, [lost]);
        feed.Take(2, "n2", isSelf: false, [lost, leads]);
        Assert.Equal(["n3 is unreachable", "n2 leads partitions 5, 7"], TextsOf(feed, all: false));

        feed.Begin();
        feed.Take(2, "n2", isSelf: false, [new(leads) { Number = 3, Partitions = { 9 } }]); // the event was updated
        Assert.Equal(["n2 leads partitions 5, 7, 9"], TextsOf(feed, all: false));
        Assert.Equal(["n3 is unreachable", "n2 leads partitions 5, 7, 9"], TextsOf(feed, all: true));
    }

    void Look(double seconds = 1)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        _look.Step();
    }

    JsonElement Told(bool all = false) => Read(_look.Tell(all));

    static IEnumerable<string?> TextsOf(EventFeed feed, bool all)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            feed.WriteTo(json, all);
            json.WriteEndObject();
        }

        return JsonElement.Parse(text.ToArray()).GetProperty("events").EnumerateArray().Select(e => e.GetProperty("text").GetString());
    }

    static JsonElement Read(byte[] message)
    {
        var text = Encoding.UTF8.GetString(message);
        Assert.StartsWith("data: ", text, StringComparison.Ordinal);
        Assert.EndsWith("\n\n", text, StringComparison.Ordinal);
        Assert.Equal(text.Length - 2, text.IndexOf('\n', StringComparison.Ordinal)); // a line break would end the event
        return JsonElement.Parse(text["data: ".Length..]);
    }
}

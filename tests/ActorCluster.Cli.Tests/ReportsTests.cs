using ActorCluster.Cli.Rendering;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ActorCluster.Cli.Tests;

public class ReportsTests
{
    [Fact]
    public void Members_show_state_evidence_and_voters()
    {
        var text = Render(Reports.Of(new Members
        {
            Formed = true,
            ClusterId = "c1",
            View = 9,
            Capability = 1,
            Removal = "manual",
            AnsweredBy = "n1",
            Members_ =
            {
                new Member { Uid =
                    0xab, Name = "n2", Address = "h:2", State = MemberState.Unreachable, Evidence = "[n1] missed 3 probes", Incarnation = 4 },
                new Member { Uid = 0xcd, Name = "n1", Address = "h:1", State = MemberState.Up, CoordinatorVoter = true, Leads =
                    6, Zone = "eu-1", Roles = { "api", "web" }, Load = new NodeLoad { Actors = 7, CpuPercent = 40, MemoryPercent = 20 } },
            },
        }));

        Assert.True(text.IndexOf("n1 *", StringComparison.Ordinal) < text.IndexOf("n2", StringComparison.Ordinal));
        foreach (var part in new[]
        {
            "Unreachable",
            "[n1] missed 3 probes",
            "00000000000000ab",
            "cluster c1, view 9, capability level 1, removal manual, reported by n1",
            "eu-1",
            "api, web",
            "cpu 40 %, memory 20 %, 7 actors",
        })
            Assert.Contains(part, text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_forming_cluster_lists_the_missing_nodes() =>
        Assert.Contains(
            "forming, waiting for h:3; reported by n1",
            Render(Reports.Of(new Members { AnsweredBy = "n1", WaitingFor = { "h:3" } })),
            StringComparison.Ordinal);

    [Fact]
    public void Groups_partitions_and_locations_render_as_tables()
    {
        var group = new Group
        {
            Name = "partition 3",
            Role = "Leader",
            Term = 5,
            LeaderName = "n1",
            LogBytes = 2048,
            SnapshotIndex = 70,
            SnapshotBytes = 10,
            Asleep = true
        };
        var groups = Render(Reports.Of(new Groups { Groups_ = { group } }));
        foreach (var part in new[] { "partition 3", "Leader (asleep)", "2.0 KiB", "70 (10 B)" })
            Assert.Contains(part, groups, StringComparison.Ordinal);

        var partitions = Render(Reports.Of(new Partitions
        {
            Version = 2,
            Partitions_ = { new PartitionInfo
            {
                Partition = new Partition { Id = 3, FirstHash = 1UL << 60 },
                ReplicaNames = { "n1", "n2" },
                Load = new PartitionLoad { Requests = 1234.4, Bytes = 4096 },
            } },
        }));
        foreach (var part in new[] { "1000000000000000", "none", "n1, n2", "1234", "4.0 KiB", "map version 2" })
            Assert.Contains(part, partitions, StringComparison.Ordinal);

        var where = Render(Reports.Of(
            new Where { Kind = "counter", Identity = "[x]" },
            new WhereReply
            {
                Located = new Located { Node = "n2", Partition = 7, Active = true, Epoch = new Epoch { Generation = 1, Term = 4, Activation = 2 } },
            }));
        foreach (var part in new[] { "[x]", "n2", "1.4.2", "yes" }) Assert.Contains(part, where, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(80)]
    [InlineData(100)]
    [InlineData(140)]
    public void A_narrow_terminal_omits_columns_and_truncates_no_cell(int width)
    {
        var members = new Members { Formed = true, AnsweredBy = "n1" };
        for (ulong i = 1; i <= 3; i++)
            members.Members_.Add(new Member
            {
                Uid = i << 40,
                Name = $"shop-node-{i}",
                Address = $"10.0.0.{i}:4050",
                HttpAddress = $"10.0.0.{i}:8080",
                State = MemberState.Unreachable,
                Evidence = new string('e', 90),
                Incarnation = 4
            });
        var text = Render(Reports.Of(members), width);
        foreach (var part in new[] { "shop-node-1", "shop-node-3", "Unreachable", "10.0.0.2:4050", "columns omitted to fit" })
            Assert.Contains(part, text, StringComparison.Ordinal);
        Assert.All(text.Split('\n'), line => Assert.InRange(line.TrimEnd().Length, 0, width));
    }

    [Fact]
    public void A_change_is_one_line() =>
        Assert.Equal(
            "1970-01-01T12:00:00.007Z n2 Up -> Unreachable (incarnation 3, view 8) missed 3 probes",
            Reports.LineOf(
                new MembershipChanged
                {
                    Name = "n2",
                    Previous = MemberState.Up,
                    Current = MemberState.Unreachable,
                    Incarnation = 3,
                    View = 8,
                    Evidence = "missed 3 probes",
                    UnixMs = 12 * 3600 * 1000 + 7
                },
                TimeZoneInfo.Utc));

    [Fact]
    public void Any_other_event_is_one_line_with_all_its_fields() =>
        Assert.Equal(
            "1970-01-01T12:00:00.007Z n1: SelfRefuted Evidence=missed 3 probes, Incarnation=3",
            Reports.LineOf(
                new MembershipEvent
                {
                    Event = "SelfRefuted",
                    SeenBy = "n1",
                    UnixMs = 12 * 3600 * 1000 + 7,
                    Fields = { ["Incarnation"] = "3", ["Evidence"] = "missed 3 probes" },
                },
                TimeZoneInfo.Utc));

    [Fact]
    public void Quarantine_shows_the_address_reason_and_remaining_time()
    {
        var text = Render(Reports.Of(new Quarantine
        {
            AnsweredBy = "n1",
            Nodes = { new QuarantinedNode { Address = "n9:4050", Reason = "belongs to cluster 'x'", RemainingMs = 12_400 } },
        }));
        foreach (var part in new[] { "n9:4050", "belongs to cluster 'x'", " 12 ", "quarantined by n1" })
            Assert.Contains(part, text, StringComparison.Ordinal);
    }

    static string Render(IRenderable table, int width = 300)
    {
        using var text = new StringWriter();
        var console = AnsiConsole.Create(
            new AnsiConsoleSettings { Out = new AnsiConsoleOutput(text), Ansi = AnsiSupport.No, ColorSystem = ColorSystemSupport.NoColors });
        console.Profile.Width = width;
        console.Write(table);
        return text.ToString();
    }
}

using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Values;
using ActorCluster.TableStore;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>Sends arbitrary requests, as a client can on a link. Every request that is admitted to the log must apply without an exception.</summary>
public class WrongRequestsTests
{
    [Fact]
    [Trait("Category", "Fuzz")]
    public void No_admitted_request_crashes_the_state_machine()
    {
        var table = Orders.Table();
        var part = new TablePart(new MemoryRowStore());
        ulong index = 0;
        Apply(new TableCommand { Define = table });
        Apply(new TableCommand { Table = Ref(), Write = new WriteItems { Writes = { Orders.Put(Orders.Order("ann", 1, "open")) } } });
        var values = new ExpressionAttributes(values: new Dictionary<string, AttributeValue>(StringComparer.Ordinal)
        {
            [":n"] = Orders.Number(1),
            [":l"] = AttributeValues.List([Orders.Number(1)]),
        });
        var write = new ItemWrite
        {
            Key = Orders.Order("ann", 1),
            Update = ExpressionParser.Update("SET a = if_not_exists(a, :n) + :n, b = list_append(:l, :l) REMOVE c[1] ADD d :n", values),
            Condition = ExpressionParser.Condition(
                "a BETWEEN :n AND :n OR size(b) > :n OR b IN (:n, :l) OR NOT contains(b, :n) OR attribute_exists(c.d)",
                values),
            ReturnNew = true,
        };
        var whole = new TableRequest
        {
            Route = "x",
            Table = Ref(),
            Write = new WriteItems { Writes = { write, Orders.Put(Orders.Order("bob", 2, "open")) } },
        }.ToByteArray();
        var random = Fuzzing.NewRandom();
        var (letIn, refused) = (0, 0);
        foreach (var _ in Fuzzing.Rounds(20_000))
        {
            var bytes = (byte[])whole.Clone();
            for (var n = random.Next(1, 4); n > 0; n--)
                bytes[random.Next(bytes.Length)] = (byte)(random.Next(2) == 0 ? random.Next(256) : bytes[random.Next(bytes.Length)]);
            TableRequest request;
            try
            {
                request = TableRequest.Parser.ParseFrom(bytes);
            }
            catch (InvalidProtocolBufferException)
            {
                continue; // a link would not parse it as a message
            }

            if (request.RequestCase != TableRequest.RequestOneofCase.Write) continue;
            if (RequestChecks.Check(request) is not null)
            {
                refused++;
                continue;
            }

            letIn++;
            Apply(new TableCommand { Table = request.Table, Write = request.Write });
        }

        Assert.True(letIn > 1000 && refused > 1000, $"{letIn} were let in, {refused} refused");

        void Apply(TableCommand command) => part.Apply(command.ToByteString(), new ApplyContext(++index, 1, 0));

        TableRef Ref() => new() { Id = table.Id, Version = table.Version };
    }

    [Fact]
    public void Items_with_equal_index_keys_are_in_DynamoDB_order()
    {
        var table = new TableDefinition
        {
            Id = 1,
            Version = 1,
            Key = new TableKey { Partition = { new KeyAttribute { Name = "pk" } }, Sort = { new KeyAttribute { Name = "sk" } } },
            Indexes =
            {
                new TableIndex
                {
                    Id = 1,
                    Name = "local",
                    IsLocal = true,
                    Key = new TableKey { Partition = { new KeyAttribute { Name = "pk" } }, Sort = { new KeyAttribute { Name = "t" } } },
                },
                new TableIndex { Id = 2, Name = "global", Key = new TableKey { Partition = { new KeyAttribute { Name = "t" } } } },
            },
        };
        var rows = "abcdef".Select(c =>
            Items.Of([new("pk", AttributeValues.Text("tie")), new("sk", AttributeValues.Text("row-" + c)), new("t", AttributeValues.Text("t"))]))
            .ToArray();

        Assert.Equal(["bacfde", "afbedc"], table.Indexes.Select(index => string.Concat(rows
            .OrderBy(r => Convert.ToHexString(Keys.TableKeys.PlaceOf(table, index, r, Keys.TableKeys.PlaceOf(table, r))!), StringComparer.Ordinal)
            .Select(r => r.Find("sk")!.S[^1]))));
    }
}

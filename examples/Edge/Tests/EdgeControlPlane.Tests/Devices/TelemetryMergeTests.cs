namespace EdgeControlPlane.Tests;

public sealed class TelemetryMergeTests
{
    static readonly DateTimeOffset Now = new(2026, 5, 1, 12, 0, 0, TimeSpan.Zero);

    public static TheoryData<int> Seeds => Draws.Seeds(100);

    [Fact]
    public void Each_record_has_its_outcome()
    {
        TelemetryRecord good = new("t1", Now, "celsius", 20), other = good with { Value = 21 };
        TelemetryRecord[] batch =
        [
            good, other, good,
            good with { SensorId = "a b" }, good with { Timestamp = default }, good with { DataType = "" }, good with { Version = 0 }, null!,
        ];
        var reply = new TelemetryMerge("d", [], batch, Now).Reply;
        Assert.Equal((false, 2, 6), (reply.Success, reply.Inserted, reply.Failed));
        Assert.Equal("version 1 of the record already exists", reply.Errors!["1"]);
        Assert.StartsWith("sensor_id", reply.Errors["3"], StringComparison.Ordinal);
        Assert.StartsWith("timestamp", reply.Errors["4"], StringComparison.Ordinal);
        Assert.StartsWith("data_type", reply.Errors["5"], StringComparison.Ordinal);
        Assert.StartsWith("version", reply.Errors["6"], StringComparison.Ordinal);
        Assert.Equal("is missing", reply.Errors["7"]);
    }

    /// <summary>For any order, duplication and batching of records, the highest versions win and overwritten ones are reported.</summary>
    [Theory, MemberData(nameof(Seeds))]
    public void The_highest_version_wins_and_overwritten_records_are_reported(int seed)
    {
        var draws = new Draws(seed);
        var records = draws.Shuffled(
            from sensor in new[] { "a", "b" }
            from minute in Enumerable.Range(0, 3)
            from version in Enumerable.Range(1, 3)
            select new TelemetryRecord(sensor, Now.AddMinutes(minute), "celsius", (100 * minute) + version, Version: version));
        var (rows, conflicts) = (new Dictionary<RecordPlace, TelemetryRecord>(), new Dictionary<string, TelemetryConflict>());
        foreach (var batch in records.Concat(draws.Shuffled(records)).Chunk(1 + draws.Number(7)))
        {
            var merge = new TelemetryMerge("d", rows.Values, batch, Now);
            foreach (var conflict in merge.Conflicts) Assert.True(conflicts.TryAdd(conflict.Place, conflict.Conflict));
            foreach (var record in merge.Written) rows[RecordPlace.Of(record)] = record;
            Assert.Equal(batch.Length, merge.Reply.Inserted + merge.Reply.Failed);
        }

        Assert.Equal(6, rows.Count);
        Assert.All(rows.Values, row => Assert.Equal(3, row.Version));
        Assert.All(conflicts.Values, c => Assert.True(c.Overwritten.Version < c.Kept.Version));
    }
}

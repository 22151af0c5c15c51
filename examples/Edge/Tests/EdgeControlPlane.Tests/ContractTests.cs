using System.Text.Json;

namespace EdgeControlPlane.Tests;

public sealed class ContractTests
{
    [Fact]
    public void Plans_are_written_as_other_programs_expect_them()
    {
        var schema = new SyncPayload(Schema: new Schema(2, "CREATE", "DROP"));
        var plan = new SyncPlan("s1", 7, [new SyncAction(SyncActionType.ApplySchema, 1, schema, "schema 2")], []);
        Assert.Equal(
            """{"sync_id":"s1","revision":7,"actions":[{"type":"APPLY_SCHEMA","order":1,"payload":{"schema":"""
            + """{"version":2,"up_sql":"CREATE","down_sql":"DROP","description":""}},"description":"schema 2"}],"routes":[]}""",
            JsonSerializer.Serialize(plan, EdgeJson.Options));
    }
}

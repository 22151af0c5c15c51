namespace ActorCluster.DynamoDb.Tests;

/// <summary>Tests the errors for invalid item requests. Their names, messages and order match Amazon DynamoDB.</summary>
public class ItemRefusalTests
{
    const string Key = "\"Key\":{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"1\"}}";
    const string Item = "\"Item\":{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"1\"}";
    const string One = "1 validation error detected: ";
    const string Overflow = "Number overflow. Attempting to store a number with magnitude larger than supported range";
    const string Invalid = "One or more parameter values were invalid: ";

    [Theory]
    // The table's name, and members of the request.
    [InlineData("PutItem", $"{{{Item}}}}}", One + "Value null at 'tableName' failed to satisfy constraint: Member must not be null")]
    [InlineData(
        "PutItem",
        $"{{\"TableName\":\"\",\"ReturnValues\":\"x\",{Item}}}}}",
        One + "Value at 'TableName' failed to satisfy constraint: Member must have length greater than or equal to 1")]
    [InlineData(
        "GetItem",
        $"{{\"TableName\":\"a!\",{Key}}}",
        One + "Value 'a!' at 'tableName' failed to satisfy constraint: Member must have length greater than or equal to 3")]
    [InlineData("UpdateItem", $"{{\"TableName\":\"T\",\"ReturnValues\":\"x\",\"ReturnConsumedCapacity\":\"x\",{Key}}}",
        One + "Failed to satisfy constraint: Member must satisfy enum value set: [ALL_OLD, UPDATED_OLD, ALL_NEW, UPDATED_NEW, NONE]")]
    [InlineData("UpdateItem", "{\"TableName\":\"\",\"ReturnValues\":\"x\"}",
        "3 validation errors detected: Value '' at 'tableName' failed to satisfy constraint: Member must have length greater than or equal to 1; "
        + "Value 'x' at 'returnValues' failed to satisfy constraint: Member must satisfy enum value set: [ALL_NEW, UPDATED_OLD, ALL_OLD, "
        + "NONE, UPDATED_NEW]; "
        + "Value null at 'key' failed to satisfy constraint: Member must not be null")]
    [InlineData("DeleteItem", $"{{\"TableName\":\"T\",\"ReturnValues\":\"ALL_NEW\",{Key}}}", One + "ReturnValues can only be ALL_OLD or NONE")]
    // Values.
    [InlineData(
        "PutItem", $"{{\"TableName\":\"T\",{Item},\"n\":{{\"N\":\"abc\"}}}}}}", One + "The parameter cannot be converted to a numeric value: abc")]
    [InlineData("PutItem", $"{{\"TableName\":\"T\",{Item},\"n\":{{\"N\":1}}}}}}", "NUMBER_VALUE cannot be converted to String")]
    [InlineData(
        "PutItem",
        $"{{\"TableName\":\"T\",{Item},\"n\":{{}}}}}}",
        "Supplied AttributeValue is empty, must contain exactly one of the supported datatypes")]
    [InlineData("PutItem", $"{{\"TableName\":\"T\",{Item},\"n\":null}}}}", "The supplied Item contains a null AttributeValue: n is null")]
    [InlineData(
        "PutItem",
        $"{{\"TableName\":\"T\",{Item},\"n\":{{\"SS\":[\"b\",\"a\",\"b\"]}}}}}}",
        One + Invalid + "Input collection [\"a\", \"b\", \"b\"] contains duplicates.")]
    [InlineData("PutItem", $"{{\"TableName\":\"T\",{Item},\"n\":{{\"NS\":[]}}}}}}", One + Invalid + "An number set  may not be empty")]
    [InlineData(
        "GetItem",
        "{\"TableName\":\"T\",\"Key\":{\"pk\":{\"N\":\"1e126\"}}}",
        "Number overflow. Attempting to store a number with magnitude larger than supported range")]
    // Expressions.
    [InlineData(
        "PutItem",
        $"{{\"TableName\":\"T\",{Item}}},\"ExpressionAttributeNames\":{{\"#a\":\"a\"}}}}",
        One + "ExpressionAttributeNames can only be specified when using expressions")]
    [InlineData("PutItem", $"{{\"TableName\":\"T\",{Item}}},\"ConditionExpression\":\"a = :v\"}}",
        One + "Invalid ConditionExpression: An expression attribute value used in expression is not defined; attribute value: :v")]
    [InlineData(
        "PutItem",
        $"{{\"TableName\":\"T\",{Item}}},\"ConditionExpression\":\"attribute_exists(a)\",\"Expected\":{{\"a\":{{\"Exists\":false}}}}}}",
        One
            + "Can not use both expression and non-expression parameters in the same request: Non-expression parameters: "
            + "{Expected} Expression parameters: {ConditionExpression}")]
    [InlineData(
        "Query",
        "{\"TableName\":\"T\",\"KeyConditionExpression\":\"pk = :p\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"a\"},\":q\":{\"S\":\"a\"}}}",
        "Value provided in ExpressionAttributeValues unused in expressions: keys: {:q}")]
    [InlineData(
        "Query",
        "{\"TableName\":\"nowhere\",\"KeyConditionExpression\":\"pk = :p\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"a\"}},\"Limit\":0}",
        One + "Value at 'Limit' failed to satisfy constraint: Member must have value greater than or equal to 1")]
    [InlineData("Scan", "{\"TableName\":\"T\",\"FilterExpression\":\"a = :v\",\"ExpressionAttributeValues\":{\":v\":{\"N\":\"x\"}}}",
        "The parameter cannot be converted to a numeric value: x")]
    [InlineData("Scan", "{\"TableName\":\"T\",\"Segment\":2,\"TotalSegments\":2}",
        "The Segment parameter is zero-based and must be less than parameter TotalSegments: Segment: 2 is not less than TotalSegments: 2")]
    // The table and its keys.
    [InlineData("GetItem", $"{{\"TableName\":\"nowhere\",{Key}}}", "Requested resource not found")]
    [InlineData("GetItem", "{\"TableName\":\"T\",\"Key\":{\"pk\":{\"S\":\"a\"}}}", "The provided key element does not match the schema")]
    [InlineData("PutItem", "{\"TableName\":\"T\",\"Item\":{\"pk\":{\"S\":\"a\"}}}", Invalid + "Missing the key sk in the item")]
    [InlineData(
        "PutItem",
        "{\"TableName\":\"T\",\"Item\":{\"pk\":{\"N\":\"1\"},\"sk\":{\"S\":\"a\"}}}",
        Invalid + "Type mismatch for key pk expected: S actual: N")]
    [InlineData("PutItem", "{\"TableName\":\"T\",\"Item\":{\"pk\":{\"S\":\"\"},\"sk\":{\"S\":\"a\"}}}",
        "One or more parameter values are not valid. The AttributeValue for a key attribute cannot contain an empty string value. Key: pk")]
    [InlineData(
        "UpdateItem",
        $"{{\"TableName\":\"T\",{Key},\"UpdateExpression\":\"REMOVE sk\"}}",
        Invalid + "Cannot update attribute sk. This attribute is part of the key")]
    [InlineData(
        "UpdateItem",
        $"{{\"TableName\":\"T\",{Key},\"UpdateExpression\":\"SET a.b = :v\",\"ExpressionAttributeValues\":{{\":v\":{{\"S\":\"x\"}}}}}}",
        "The document path provided in the update expression is invalid for update")]
    [InlineData(
        "Query",
        "{\"TableName\":\"T\",\"KeyConditionExpression\":\"sk = :p\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"a\"}}}",
        "Query condition missed key schema element: pk")]
    [InlineData(
        "Query",
        "{\"TableName\":\"T\",\"KeyConditionExpression\":\"pk = :p\",\"ExpressionAttributeValues\":{\":p\":{\"BOOL\":true}}}",
        Invalid + "Condition parameter type does not match schema type")]
    [InlineData(
        "Query",
        "{\"TableName\":\"T\",\"IndexName\":\"by-state\",\"ConsistentRead\":true,\"KeyConditionExpression\":\"pk = "
            + ":p\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"a\"}}}",
        "Consistent reads are not supported on global secondary indexes")]
    [InlineData(
        "Query", "{\"TableName\":\"T\",\"KeyConditionExpression\":\"pk = "
            + ":p\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"a\"}},\"ExclusiveStartKey\":{\"pk\":{\"S\":\"b\"},\"sk\":{\"S\":\"a\"}}}",
        "The provided starting key is outside query boundaries based on provided conditions")]
    // Which of several errors in a key condition is reported first.
    [InlineData(
        "Query",
        "{\"TableName\":\"T\",\"KeyConditionExpression\":\"pk = :missing AND begins_with(sk, "
            + ":n)\",\"ExpressionAttributeValues\":{\":n\":{\"N\":\"1\"}}}",
        "Invalid KeyConditionExpression: An expression attribute value used in expression is not defined; attribute value: :missing")]
    [InlineData(
        "Query",
        "{\"TableName\":\"T\",\"KeyConditionExpression\":\"begins_with(sk, "
            + ":n) AND pk = :missing\",\"ExpressionAttributeValues\":{\":n\":{\"N\":\"1\"}}}",
        "Invalid KeyConditionExpression: Incorrect operand type for operator or function; operator or function: begins_with, operand type: N")]
    [InlineData(
        "Query",
        "{\"TableName\":\"T\",\"KeyConditionExpression\":\"pk = :p AND begins_with(sk, "
            + ":n) AND sk = :missing\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"q\"},\":n\":{\"N\":\"1\"}}}",
        "Invalid KeyConditionExpression: Incorrect operand type for operator or function; operator or function: begins_with, operand type: N")]
    [InlineData(
        "Query",
        "{\"TableName\":\"T\",\"KeyConditionExpression\":\"pk = :p AND begins_with(sk, "
            + ":n) AND sk > :s\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"q\"},\":n\":{\"N\":\"1\"},\":s\":{\"S\":\"a\"}}}",
        "Invalid KeyConditionExpression: Incorrect operand type for operator or function; operator or function: begins_with, operand type: N")]
    [InlineData(
        "Query",
        "{\"TableName\":\"nowhere\",\"KeyConditionExpression\":\"pk = :p AND begins_with(sk, "
            + ":n)\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"q\"},\":n\":{\"N\":\"1\"}}}",
        "Invalid KeyConditionExpression: Incorrect operand type for operator or function; operator or function: begins_with, operand type: N")]
    [InlineData(
        "Query",
        "{\"TableName\":\"nowhere\",\"KeyConditionExpression\":\"pk = :p AND begins_with(sk, "
            + ":s)\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"q\"},\":s\":{\"S\":\"a\"}}}",
        "Requested resource not found")]
    // Ranges, counts and selections.
    [InlineData(
        "Scan",
        "{\"TableName\":\"T\",\"Segment\":0}",
        "The TotalSegments parameter is required but was not present in the request when Segment parameter is present")]
    [InlineData(
        "Scan",
        "{\"TableName\":\"T\",\"TotalSegments\":4}",
        "The Segment parameter is required but was not present in the request when parameter TotalSegments is present")]
    [InlineData("Scan", "{\"TableName\":\"T\",\"Limit\":0,\"Segment\":-1,\"TotalSegments\":1000001}",
        "3 validation errors detected: Value at 'Limit' failed to satisfy constraint: Member must have value greater than or equal to 1; "
            + "Value at 'Segment' failed to satisfy constraint: "
        + "Member must have value greater than or equal to 0; Value at 'TotalSegments' failed to satisfy constraint: "
        + "Member must have value less than or equal to 1000000")]
    [InlineData(
        "Scan",
        "{\"TableName\":\"T\",\"Select\":\"ALL_ATTRIBUTES\",\"ProjectionExpression\":\"pk\"}",
        "1 validation error detected: Cannot specify the ProjectionExpression when choosing to get ALL_ATTRIBUTES")]
    [InlineData(
        "Scan",
        "{\"TableName\":\"T\",\"Select\":\"ALL_PROJECTED_ATTRIBUTES\"}",
        "1 validation error detected: ALL_PROJECTED_ATTRIBUTES can be used only when Querying using an IndexName")]
    [InlineData(
        "Scan",
        "{\"TableName\":\"T\",\"IndexName\":\"by-state\",\"ConsistentRead\":true}",
        "Consistent reads are not supported on global secondary indexes")]
    // Numbers whose exponents no machine word holds.
    [InlineData("PutItem", $"{{\"TableName\":\"T\",{Item},\"n\":{{\"N\":\"1e2147483648\"}}}}}}", One + Overflow)]
    [InlineData("PutItem", $"{{\"TableName\":\"T\",{Item},\"n\":{{\"N\":\"0e126\"}}}}}}", One + Overflow)]
    [InlineData(
        "PutItem",
        $"{{\"TableName\":\"T\",{Item},\"n\":{{\"N\":\"0e-131\"}}}}}}",
        One + "Number underflow. Attempting to store a number with magnitude smaller than supported range")]
    [InlineData(
        "PutItem",
        $"{{\"TableName\":\"T\",{Item},\"n\":{{\"N\":\"1e9223372036854775808\"}}}}}}",
        One + "The parameter cannot be converted to a numeric value: 1e9223372036854775808")]
    [InlineData("GetItem", "{\"TableName\":\"T\",\"Key\":{\"pk\":{\"N\":\"1e99999999999\"}}}", Overflow)]
    [InlineData("BatchWriteItem", "{\"RequestItems\":{\"T\":[{\"PutRequest\":{\"Item\":{\"pk\":{\"N\":\"1e2147483647\"}}}}]}}",
        "Number underflow. Attempting to store a number with magnitude smaller than supported range")]
    [InlineData("BatchGetItem", "{\"RequestItems\":{\"T\":{\"Keys\":[{\"pk\":{\"N\":\"1e99999999999\"}}]}}}", Overflow)]
    // Batches.
    [InlineData(
        "BatchGetItem",
        "{\"RequestItems\":{\"T\":{\"Keys\":[]}}}",
        One + "Value at 'RequestItems.T.member.Keys' failed to satisfy constraint: Member must have length greater than or equal to 1")]
    [InlineData("BatchGetItem", "{\"RequestItems\":{\"bad!name\":{\"Keys\":[{\"pk\":{\"S\":\"a\"}}]}},\"ReturnConsumedCapacity\":\"x\"}",
        "2 validation errors detected: Value '{\"bad!name\":{\"Keys\":[{\"pk\":{\"S\":\"a\"}}]}}' at 'requestItems' failed to satisfy constraint: "
            + "Map keys must satisfy constraint: "
        + "[Member must have length less than or equal to 255, Member must have length greater than or equal to 3, "
        + "Member must satisfy regular expression pattern: [a-zA-Z0-9_.-]+]; "
        + "Value 'x' at 'returnConsumedCapacity' failed to satisfy constraint: Member must satisfy enum value set: [INDEXES, TOTAL, NONE]")]
    [InlineData("BatchWriteItem", "{\"RequestItems\":{\"T\":[{\"PutRequest\":{\"Item\":{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"a\"}}}},"
        + "{\"DeleteRequest\":{\"Key\":{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"a\"}}}}]}}",
        "Provided list of item keys contains duplicates")]
    public async Task An_invalid_request_gets_the_error_that_DynamoDB_returns(string operation, string body, string expected)
    {
        var table = await ShopTable.GetAsync();
        var (status, answer) = await (await SharedApi.GetAsync()).SendAsync(
            operation,
            body.Replace("\"T\"", $"\"{table}\"", StringComparison.Ordinal));

        var told = answer.TryGetProperty("message", out var message) ? message : answer.GetProperty("Message");
        Assert.Equal((400, expected), (status, told.GetString()!.Replace(table, "T", StringComparison.Ordinal)));
    }
}

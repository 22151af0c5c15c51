// One story of a shop, told with the AWS SDK for JavaScript. The endpoint and the access keys come from the environment.
import assert from "node:assert/strict";
import {
  BatchWriteItemCommand, CreateTableCommand, DeleteTableCommand, DynamoDBClient, GetItemCommand, paginateQuery, paginateScan, PutItemCommand,
  TransactWriteItemsCommand, UpdateItemCommand, waitUntilTableExists, waitUntilTableNotExists,
} from "@aws-sdk/client-dynamodb";

const client = new DynamoDBClient({});
const TableName = "orders-of-javascript";
const key = (customer, number) => ({ customer: { S: customer }, number: { N: String(number) } });
const all = async (pages) => {
  const items = [];
  for await (const page of pages) items.push(...page.Items);
  return items;
};

await client.send(new CreateTableCommand({
  TableName,
  KeySchema: [{ AttributeName: "customer", KeyType: "HASH" }, { AttributeName: "number", KeyType: "RANGE" }],
  AttributeDefinitions: [{ AttributeName: "customer", AttributeType: "S" }, { AttributeName: "number", AttributeType: "N" }],
  BillingMode: "PAY_PER_REQUEST",
}));
await waitUntilTableExists({ client, maxWaitTime: 60 }, { TableName });

for (let from = 0; from < 100; from += 25) {
  const puts = Array.from({ length: 25 }, (_, i) => ({ PutRequest: { Item: { ...key(`c${(from + i) % 4}`, from + i), photo: { B: new Uint8Array([0, 255]) } } } }));
  const { UnprocessedItems } = await client.send(new BatchWriteItemCommand({ RequestItems: { [TableName]: puts } }));
  assert.deepEqual(UnprocessedItems, {});
}

const { Attributes } = await client.send(new UpdateItemCommand({
  TableName,
  Key: key("c3", 7),
  UpdateExpression: "SET tags = list_append(if_not_exists(tags, :none), :tags)",
  ExpressionAttributeValues: { ":none": { L: [] }, ":tags": { L: [{ S: "gift" }] } },
  ReturnValues: "UPDATED_NEW",
}));
assert.deepEqual(Attributes, { tags: { L: [{ S: "gift" }] } });
assert.deepEqual((await client.send(new GetItemCommand({ TableName, Key: key("c3", 7) }))).Item.photo.B, new Uint8Array([0, 255]));
await assert.rejects(
  client.send(new PutItemCommand({ TableName, Item: key("c3", 7), ConditionExpression: "attribute_not_exists(customer)" })),
  { name: "ConditionalCheckFailedException" });

const found = await all(paginateQuery({ client, pageSize: 4 }, {
  TableName,
  KeyConditionExpression: "customer = :c AND #n > :n",
  ExpressionAttributeNames: { "#n": "number" },
  ExpressionAttributeValues: { ":c": { S: "c1" }, ":n": { N: "50" } },
}));
assert.deepEqual(found.map((i) => Number(i.number.N)), [53, 57, 61, 65, 69, 73, 77, 81, 85, 89, 93, 97]);
const halves = await Promise.all([0, 1].map((Segment) => all(paginateScan({ client }, { TableName, Segment, TotalSegments: 2 }))));
assert.equal(halves.flat().length, 100);

await assert.rejects(
  client.send(new TransactWriteItemsCommand({
    TransactItems: [
      { Delete: { TableName, Key: key("c0", 0) } },
      { ConditionCheck: { TableName, Key: key("nobody", 0), ConditionExpression: "attribute_exists(customer)" } },
    ],
  })),
  (e) => e.name === "TransactionCanceledException" && e.CancellationReasons[1].Code === "ConditionalCheckFailed");

await client.send(new DeleteTableCommand({ TableName }));
await waitUntilTableNotExists({ client, maxWaitTime: 60 }, { TableName });
console.log("JavaScript: the shop's story went as written");

"""One story of a shop, told with boto3. The endpoint and the access keys come from the environment."""
import functools
import operator
from decimal import Decimal

import boto3
from boto3.dynamodb.conditions import Attr, Key
from botocore.exceptions import ClientError

db = boto3.resource("dynamodb")
client = db.meta.client
name = "orders-of-boto3"


def refused(code, call, **arguments):
    try:
        call(**arguments)
    except ClientError as e:
        assert e.response["Error"]["Code"] == code, e
        return e.response
    raise AssertionError(f"{code} was expected")


orders = db.create_table(
    TableName=name,
    KeySchema=[{"AttributeName": "customer", "KeyType": "HASH"}, {"AttributeName": "number", "KeyType": "RANGE"}],
    AttributeDefinitions=[
        {"AttributeName": "customer", "AttributeType": "S"},
        {"AttributeName": "number", "AttributeType": "N"},
        {"AttributeName": "state", "AttributeType": "S"},
    ],
    GlobalSecondaryIndexes=[
        {
            "IndexName": "by-state",
            "KeySchema": [{"AttributeName": "state", "KeyType": "HASH"}, {"AttributeName": "number", "KeyType": "RANGE"}],
            "Projection": {"ProjectionType": "ALL"},
        }
    ],
    StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
    BillingMode="PAY_PER_REQUEST",
)
orders.wait_until_exists()

with orders.batch_writer() as batch:
    for number in range(100):
        batch.put_item(
            Item={
                "customer": f"c{number % 4}",
                "number": number,
                "state": "open" if number % 3 else "paid",
                "total": Decimal("9.95") * number,
                "tags": {"new", "gift"},
                "address": {"city": "Köln", "lines": ["Am Markt 1", None, True]},
                "photo": b"\x00\xff",
            }
        )

item = orders.get_item(Key={"customer": "c3", "number": 7}, ConsistentRead=True)["Item"]
assert item["total"] == Decimal("69.65") and item["tags"] == {"new", "gift"} and item["address"]["lines"] == ["Am Markt 1", None, True], item
assert item["photo"].value == b"\x00\xff"

changed = orders.update_item(
    Key={"customer": "c3", "number": 7},
    UpdateExpression="SET #s = :paid, address.city = :city ADD visits :one REMOVE photo",
    ConditionExpression=Attr("state").eq("open"),
    ExpressionAttributeNames={"#s": "state"},
    ExpressionAttributeValues={":paid": "paid", ":city": "Bonn", ":one": 1},
    ReturnValues="ALL_NEW",
)["Attributes"]
assert changed["state"] == "paid" and changed["visits"] == 1 and changed["address"]["city"] == "Bonn" and "photo" not in changed, changed
kept = refused(
    "ConditionalCheckFailedException",
    orders.delete_item,
    Key={"customer": "c3", "number": 7},
    ConditionExpression=Attr("state").eq("open"),
    ReturnValuesOnConditionCheckFailure="ALL_OLD",
)
assert kept["Item"]["state"] == {"S": "paid"}, kept

found = orders.query(KeyConditionExpression=Key("customer").eq("c1") & Key("number").between(10, 40), ScanIndexForward=False)["Items"]
assert [int(i["number"]) for i in found] == [37, 33, 29, 25, 21, 17, 13], found
pages = client.get_paginator("query").paginate(
    TableName=name, IndexName="by-state", KeyConditionExpression=Key("state").eq("paid"), PaginationConfig={"PageSize": 7}
)
paid = [int(i["number"]) for page in pages for i in page["Items"]]
assert paid == sorted([*range(0, 100, 3), 7]), paid
scanned = [i for page in client.get_paginator("scan").paginate(TableName=name, FilterExpression=Attr("total").gt(500)) for i in page["Items"]]
assert len(scanned) == 49, len(scanned)
any_of_many = functools.reduce(operator.or_, (Attr("number").eq(number) for number in range(90, 150)))
assert orders.scan(FilterExpression=any_of_many)["Count"] == 10
orders.update_item(Key={"customer": "absent", "number": 0}, UpdateExpression="REMOVE photo")
assert "Item" not in orders.get_item(Key={"customer": "absent", "number": 0})

refused(
    "TransactionCanceledException",
    client.transact_write_items,
    TransactItems=[
        {"Delete": {"TableName": name, "Key": {"customer": "c0", "number": 0}}},
        {"ConditionCheck": {"TableName": name, "Key": {"customer": "nobody", "number": 0}, "ConditionExpression": "attribute_exists(customer)"}},
    ],
)
assert "Item" in orders.get_item(Key={"customer": "c0", "number": 0})
client.transact_write_items(
    TransactItems=[
        {"Delete": {"TableName": name, "Key": {"customer": "c0", "number": 0}}},
        {"Put": {"TableName": name, "Item": {"customer": "c0", "number": 1000}}},
    ]
)
assert "Item" not in orders.get_item(Key={"customer": "c0", "number": 0})

streams = boto3.client("dynamodbstreams")
stream = streams.list_streams(TableName=name)["Streams"][0]["StreamArn"]
changes = 0
for shard in streams.describe_stream(StreamArn=stream)["StreamDescription"]["Shards"]:
    at = streams.get_shard_iterator(StreamArn=stream, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
    while at and (page := streams.get_records(ShardIterator=at))["Records"]:
        changes, at = changes + len(page["Records"]), page.get("NextShardIterator")
assert changes == 103, changes

refused("ValidationException", orders.get_item, Key={"customer": "c0"})
orders.delete()
orders.wait_until_not_exists()
refused("ResourceNotFoundException", orders.get_item, Key={"customer": "c0", "number": 0})
stranger = boto3.client("dynamodb", aws_access_key_id="nobody", aws_secret_access_key="nothing")
refused("UnrecognizedClientException", stranger.list_tables)
print("boto3: the shop's story went as written")

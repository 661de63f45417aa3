"""An OTLP receiver that writes spans to traces.json, as the file exporter of the OpenTelemetry Collector does."""

import json
from concurrent.futures import ThreadPoolExecutor

import grpc
from google.protobuf.json_format import MessageToDict
from opentelemetry.proto.collector.metrics.v1 import metrics_service_pb2, metrics_service_pb2_grpc
from opentelemetry.proto.collector.trace.v1 import trace_service_pb2, trace_service_pb2_grpc


def attributes(item):
    return {it["key"]: next(iter(it["value"].values())) for it in item.get("attributes", [])}


class Collector:
    def __init__(self):
        # Each span also has its attributes and those of its resource as keys. Metrics are by name.
        self.spans, self.metrics = [], {}
        self.server = grpc.server(ThreadPoolExecutor(1))
        trace_service_pb2_grpc.add_TraceServiceServicer_to_server(self, self.server)
        metrics_service_pb2_grpc.add_MetricsServiceServicer_to_server(self, self.server)
        self.server.add_insecure_port("0.0.0.0:4317")
        self.server.start()

    def Export(self, request, _context):
        message = MessageToDict(request)
        if "resourceSpans" not in message:
            for source in message.get("resourceMetrics", []):
                self.metrics.update({it["name"]: it for scope in source["scopeMetrics"] for it in scope["metrics"]})
            return metrics_service_pb2.ExportMetricsServiceResponse()
        with open("traces.json", "ab", buffering=0) as file:
            file.write(json.dumps(message).encode() + b"\n")
        for source in message["resourceSpans"]:
            spans = [span for scope in source["scopeSpans"] for span in scope["spans"]]
            self.spans += [attributes(source["resource"]) | attributes(span) | span for span in spans]
        return trace_service_pb2.ExportTraceServiceResponse()

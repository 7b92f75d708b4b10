"""Fenced BullMQ queues."""
